"""Messages between processes: encoding, authentication, sessions, transport and the fault proxy."""
