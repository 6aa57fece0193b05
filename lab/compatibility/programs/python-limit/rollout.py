"""A limit grows from 2 to 4 while it is in use. A holder with the smaller limit counts for more, until it leaves."""
import claviger

client = claviger.connect(connect_timeout=60)
old = client.lock("python-api", limit=2, ttl=600).acquire()
new = client.lock("python-api", limit=4, ttl=600)
beside = [new.try_acquire() for _ in range(3)]
print("beside the old holder:", [lease is not None for lease in beside])
old.release()
after = [new.try_acquire() for _ in range(3)]
print("after it has left:", [lease is not None for lease in after])
