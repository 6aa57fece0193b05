"""What the Python programs of the laboratory share. To import it, a program appends the folder `lab` to `sys.path`."""

from support.postgres import Postgres
from support.programs import PATIENCE_SECONDS, ROOT, Failure, Missing, free_port, run, wait_until

__all__ = ["PATIENCE_SECONDS", "ROOT", "Failure", "Missing", "Postgres", "free_port", "run", "wait_until"]
