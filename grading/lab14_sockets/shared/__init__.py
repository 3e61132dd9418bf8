"""What the parts share: the client, the reading of messages, random faults and live runs."""
