"""Submits jobs with redis-py or Celery, or runs a Celery worker: see ../other-languages.test.ts."""
import os
import sys
import time

from celery import Celery, exceptions
from redis.sentinel import Sentinel

addresses = os.environ["SENTINELS"].split(",")
master = Sentinel([(a.split(":")[0], int(a.split(":")[1])) for a in addresses]).master_for("mymaster")

url = ";".join(f"sentinel://{address}" for address in addresses)
app = Celery("jobs", broker=url, backend=url)
app.conf.broker_transport_options = {"master_name": "mymaster"}
app.conf.result_backend_transport_options = {"master_name": "mymaster"}
app.conf.result_backend_always_retry = True
app.conf.task_acks_late = True


@app.task(name="record", autoretry_for=(Exception,), default_retry_delay=0)
def record(job):
    master.rpush("celery-tasks", job)
    return job


def wait_for(result):
    # After reconnecting, Celery reads before it subscribes, and misses a result that arrives in between.
    for _ in range(20):
        try:
            return result.get(timeout=0.5)
        except exceptions.TimeoutError:
            continue
    raise TimeoutError(result.id)


if sys.argv[1] == "worker":
    app.worker_main(["worker", "--pool=solo", "--without-mingle"])
    sys.exit()

for job in range(10_000):
    try:
        if sys.argv[1] == "redis-py":
            master.rpush("redis-py", job)
            print("acknowledged", job)
        else:
            result = record.delay(job)
            print("acknowledged", job)
            assert wait_for(result) == job
        print("completed")
    except Exception as error:
        print(repr(error), file=sys.stderr)
    time.sleep(0.02)
