"""What the parts of lab 8 share: service times, the notation of schedules, and helpers for judges."""
