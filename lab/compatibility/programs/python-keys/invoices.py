"""A run with a key of your own stays for ever, unless it has a time to keep."""
import time
from datetime import timedelta

import claviger

client = claviger.connect(connect_timeout=60)
jobs = client.once("python-invoice", "1"), client.once("python-invoice", "2", keep=timedelta(seconds=1))
print("first calls ran:", [job.run(lambda attempt: None).ran for job in jobs])
time.sleep(2)
print("later calls ran:", [job.run(lambda attempt: None).ran for job in jobs])
