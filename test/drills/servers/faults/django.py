"""The settings and views of a Django project."""

import asyncio
import os

import httpx
from cluster import client, me, message
from django.http import HttpResponse
from django.urls import path

ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = __name__


def greet(request):
    return HttpResponse(f"{message.value} from {me.id}")


async def call(request, name):
    async with client.service(name).acall() as peer, httpx.AsyncClient() as http:
        return HttpResponse((await http.get(f"http://{peer.authority}/")).text)


async def do(request, action):
    if action == "crash":
        os._exit(1)
    await asyncio.sleep(12 if action == "slow" else 0)
    return HttpResponse(status=500 if action == "error" else 200)


urlpatterns = [path("", greet), path("call/<path:name>", call), path("do/<action>", do)]
