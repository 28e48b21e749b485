# A Django project in one file, for gunicorn. It knows nothing about proxies.

import hashlib
import time
import uuid

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import re_path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test")


def news(request):
    time.sleep(float(request.GET["seconds"]))
    return HttpResponse(uuid.uuid4().hex, headers={"Cache-Control": "public, max-age=600"})


def search(request):
    time.sleep(0.2)
    return HttpResponse("results", headers={"Cache-Control": "private"})


def article(request):
    return HttpResponse(uuid.uuid4().hex, headers={"Cache-Control": "public, max-age=" + request.GET["ttl"]})


def upload(request):
    return HttpResponse(hashlib.sha256(request.body).hexdigest())


def export(request):
    return HttpResponse(b"x" * 40_000_000, "application/octet-stream", headers={"Cache-Control": "private"})


def page(request):
    time.sleep(0.01)
    return HttpResponse("page", headers={"Cache-Control": "private"})


urlpatterns = [re_path("^" + view.__name__, view) for view in (news, search, article, upload, export)] + [re_path("", page)]
application = get_wsgi_application()
