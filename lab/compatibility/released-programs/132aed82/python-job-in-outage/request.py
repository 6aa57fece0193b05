"""A web request starts a daily job, and must get an error while the server is away."""
import threading
from pathlib import Path

import claviger

Path("outage").touch()
end = threading.Timer(60, Path("outage").unlink)
end.start()
try:
    claviger.connect().once_per("python-request", "day").run(lambda attempt: print("ran after the outage"))
except claviger.UnavailableError:
    print("unavailable")
finally:
    end.cancel()
