"""Exams of part 2F: what brokers make of producers, and the producer."""
