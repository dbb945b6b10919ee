"""outcome.py: the result of training over real sockets."""
from dataclasses import dataclass

PATIENCE_S = 300


@dataclass
class Outcome:
    """Bytes are per step and include IP, TCP and UDP headers."""
    accuracy: float
    seconds: float  # per step
    sent: float  # by a member, on average
    received: float
    rounds: float = 0  # per step; QRES only
    agreement: float = 1  # share of results equal to the step's most common one
