"""The attempts and results of run-once jobs."""
import claviger

client = claviger.connect(connect_timeout=60)
for _ in range(4):
    try:
        client.once("python-failing", "v1").run(lambda attempt: 1 / 0)
    except (ZeroDivisionError, claviger.ClavigerError) as error:
        print("failing job:", type(error).__name__)
for _ in range(2):
    outcome = client.once_per("python-daily", "day").run(lambda attempt: "receipt")
    print("daily job:", outcome.ran, outcome.result)
