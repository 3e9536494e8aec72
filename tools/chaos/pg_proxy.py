"""The route of one process to PostgreSQL. It only forwards bytes: the fault pg-cut kills or stops it.

    pg_proxy.py FOLDER SERVER...

Each SERVER is a directory with PostgreSQL's Unix socket. The proxy listens in a directory of the same name in FOLDER, which
only this user can enter. If the server is down, the client's connection is closed.
"""
import asyncio
import contextlib
import functools
import pathlib
import sys

SOCKET = ".s.PGSQL.5432"


async def forward(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    with contextlib.closing(sink), contextlib.suppress(OSError):
        while data := await source.read(1 << 16):
            sink.write(data)
            await sink.drain()


async def serve(server: pathlib.Path, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
    with contextlib.closing(to_client), contextlib.suppress(OSError):
        from_server, to_server = await asyncio.open_unix_connection(server / SOCKET)
        await asyncio.gather(forward(from_client, to_server), forward(from_server, to_client))


async def main(folder: pathlib.Path, *servers: pathlib.Path) -> None:
    folder.mkdir(mode=0o700, exist_ok=True)
    for server in servers:
        (folder / server.name).mkdir(exist_ok=True)
        await asyncio.start_unix_server(functools.partial(serve, server), folder / server.name / SOCKET)
    print("listening", file=sys.stderr, flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main(*map(pathlib.Path, sys.argv[1:])))
