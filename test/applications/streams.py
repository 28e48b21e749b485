# A WebSocket chat and a gRPC service, made with Debian's libraries. With an edge's address and the file of its
# authority, the program is the gRPC client instead.

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus

import grpc
import websockets

PAGE = b"""<!doctype html><title>Chat</title><input><ul></ul><script>
const socket = new WebSocket(`wss://${location.host}/room`, 'chat')
socket.onopen = () => (document.title = `${socket.protocol} ${socket.extensions}`)
socket.onmessage = ({ data }) => (document.querySelector('ul').innerHTML += `<li>${data}</li>`)
document.querySelector('input').onchange = ({ target }) => socket.send(target.value)
</script>"""
room = set()


async def page(path, _headers):
    return None if path == "/room" else (HTTPStatus.OK, [("Content-Type", "text/html")], PAGE)


async def chat(socket):
    room.add(socket)
    try:
        async for message in socket:
            websockets.broadcast(room, message)
    finally:
        room.remove(socket)


def upper(request, context):
    context.set_trailing_metadata([("length", str(len(request)))])
    return request.upper()


async def serve():
    methods = {
        "Upper": grpc.unary_unary_rpc_method_handler(upper),
        "Fail": grpc.unary_unary_rpc_method_handler(lambda _, call: call.abort(grpc.StatusCode.NOT_FOUND, "none")),
        "Count": grpc.stream_stream_rpc_method_handler(lambda requests, _: (one + b"+" for one in requests)),
    }
    server = grpc.server(ThreadPoolExecutor(), [grpc.method_handlers_generic_handler("test.Text", methods)])
    server.add_insecure_port("127.0.0.1:9002")
    server.start()
    async with websockets.serve(chat, "127.0.0.1", 9001, process_request=page, subprotocols=["chat"]):
        await asyncio.Future()


async def call(address, authority):
    with open(authority, "rb") as file:
        trust = grpc.ssl_channel_credentials(file.read())
    channel = grpc.aio.secure_channel(f"{address}:443", trust, [("grpc.ssl_target_name_override", "grpc.inxt")])
    unary = channel.unary_unary("/test.Text/Upper")(b"a" * 3_000_000, timeout=60)
    assert await unary == b"A" * 3_000_000
    assert (await unary.trailing_metadata())["length"] == "3000000"
    failed = channel.unary_unary("/test.Text/Fail")(b"", timeout=60)
    assert (await failed.code(), await failed.details()) == (grpc.StatusCode.NOT_FOUND, "none")
    # Each message waits for the answer to the previous one, so nothing may buffer either direction.
    both = channel.stream_stream("/test.Text/Count")(timeout=60)
    text = b""
    for _ in range(100):
        await both.write(text)
        text = await both.read()
    await both.done_writing()
    assert (text, await both.code()) == (b"+" * 100, grpc.StatusCode.OK)


asyncio.run(call(*sys.argv[1:]) if sys.argv[1:] else serve())
