# Uses of Redis by libraries for Python. The arguments are the addresses of two edges.

import sys

import redis

url, other_url = sys.argv[1:3]
client, other = (redis.Redis.from_url(address, socket_timeout=30) for address in (url, other_url))


def get_and_set():
    client.set("python", "value", ex=60)
    assert other.get("python") == b"value"


def pipeline():
    assert client.pipeline().incrby("credit", 50).get("credit").execute() == [50, b"50"]


def lock():
    with client.lock("python lock", timeout=30):
        assert not other.lock("python lock").acquire(blocking=False)
    assert other.lock("python lock").acquire(blocking=False)


def django_caches():
    from django.conf import settings
    from django.core.cache import caches

    if not settings.configured:
        places = {"default": url, "other": other_url, "second": url + "/1"}
        backend = "django_redis.cache.RedisCache"
        settings.configure(CACHES={name: {"BACKEND": backend, "LOCATION": place} for name, place in places.items()})
    return caches


def django_get_and_set():
    django_caches()["default"].set("page", {"title": "Hello"}, 60)
    assert django_caches()["other"].get("page") == {"title": "Hello"}


def django_set_many():
    django_caches()["default"].set_many({"a": 1, "b": 2})
    assert django_caches()["other"].incr("b") == 3


def second_database():
    django_caches()["second"].set("only here", 1)
    assert django_caches()["second"].get("only here") == 1
    assert django_caches()["default"].get("only here") is None


def job_queue():
    from rq import Queue, SimpleWorker

    job = Queue(connection=client).enqueue("math.factorial", 5)
    SimpleWorker([Queue(connection=other)], connection=other).work(burst=True, logging_level="ERROR")
    assert job.result == 120


def celery_transport():
    from kombu import Connection

    with Connection(url) as sender, Connection(other_url) as receiver:
        sender.SimpleQueue("tasks").put({"task": 1})
        message = receiver.SimpleQueue("tasks").get(timeout=30)
        message.ack()
        assert message.payload == {"task": 1}


uses = {
    "redis-py, get and set": get_and_set,
    "redis-py, pipeline()": pipeline,
    "redis-py, lock()": lock,
    "django-redis, get and set": django_get_and_set,
    "django-redis, set_many": django_set_many,
    "/1 in the address": second_database,
    "RQ": job_queue,
    "kombu, the transport of Celery": celery_transport,
}
for name, use in uses.items():
    try:
        use()
        print("works", name)
    except Exception as error:
        print(f"FAILS {name}: {error!r}")
