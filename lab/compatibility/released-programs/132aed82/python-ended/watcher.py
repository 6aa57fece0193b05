"""Compares the event of a watch with one that it has made itself."""
import claviger
from claviger.changes import Ended

client = claviger.connect(connect_timeout=60)
lease = client.lock("watched").acquire()
changes = iter(client.watch("watched"))
next(changes)
lease.release()
event = next(changes)
own = Ended(event.holder, "released", event.held)
print("equal:", event == own)
print("found in a set:", event in {own})
