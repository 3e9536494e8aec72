"""A stand-in for `docker compose`, with the commands that docs/operations/containers.md uses.

It refuses every key of a service that it does not know, so that the compose file cannot rely on something untested.
"""
import contextlib
import pathlib
import shutil
import socket
import subprocess
import threading
from collections.abc import Callable

import yaml

from container.runtime import Container, Machine, Sandbox, Spec, wait_for

KEYS = {"image", "hostname", "mem_limit", "read_only", "tmpfs", "volumes", "network_mode", "environment", "healthcheck",
        "stop_grace_period", "command", "depends_on", "ports", "ulimits", "profiles",
        "cap_drop", "security_opt",  # always in force for a user other than root
        "build", "pull_policy", "restart", "shm_size", "init", "logging"}  # left to the stage `docker`


def pipe(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


class Compose:
    def __init__(self, machine: Machine, folder: pathlib.Path) -> None:
        self.machine, self.folder = machine, folder
        self._read_file()
        self.containers: dict[str, Container] = {}
        self.before_start: dict[str, Callable[[Sandbox], None]] = {}  # by service; gets the network of each new container
        for name, service in self.services.items():
            assert service.keys() <= KEYS, service.keys() - KEYS
            assert "max-size" in service["logging"]["options"], f"the log of {name} has no limit"
            for port in service.get("ports", []):
                *address, published, target = port.split(":")
                listener = socket.create_server(("".join(address), int(published)))
                threading.Thread(target=self._forward, args=(listener, name, int(target)), daemon=True).start()

    def _read_file(self) -> None:
        self.services = yaml.safe_load((self.folder / "compose.yaml").read_text(encoding="utf-8"))["services"]

    def _forward(self, listener: socket.socket, name: str, port: int) -> None:
        while True:
            client = listener.accept()[0]
            try:
                server = socket.create_connection((self.containers[name].sandbox.address, port))
            except (KeyError, OSError):
                client.close()
                continue
            for ends in ((client, server), (server, client)):
                threading.Thread(target=pipe, args=ends, daemon=True).start()

    def volume(self, name: str) -> pathlib.Path:
        return self.machine.folder / f"volume-{name}"

    def remove_volume(self, name: str) -> None:
        shutil.rmtree(self.volume(name))

    def has_container(self, name: str) -> bool:
        return name in self.containers

    def incarnation(self, name: str) -> str:
        """Changes whenever the service starts."""
        return self.containers[name].sandbox.address

    def create(self, name: str, command: list[str] | None = None, streams: list[int] | None = None,
               directory: str = "/") -> Container:
        service = self.services[name]
        image = self.machine.image(service["image"].rsplit("/", 1)[-1].split(":")[0])
        spec = Spec([*image.config.get("Entrypoint", []), *(command or service.get("command") or image.config["Cmd"])],
                    service.get("environment", {}), [(None, path, False) for path in service.get("tmpfs", [])],
                    read_only=service.get("read_only", False), open_files=service.get("ulimits", {}).get("nofile", 0),
                    memory_bytes=int(service.get("mem_limit", "0g").removesuffix("g")) << 30, directory=directory)
        for volume, target, *mode in (entry.split(":") for entry in service["volumes"]):
            if volume.startswith("./"):
                options = "".join(mode).split(",")
                assert "z" in options, f"SELinux would deny access to {volume}"
                spec.mounts.append((self.folder / volume, target, "ro" in options))
                continue
            folder, original = self.volume(volume), image.root / target.replace("/var/run/", "/run/").lstrip("/")
            if not folder.exists():  # A new volume gets its owner and mode from the image.
                subprocess.run(["cp", "-a", original, folder] if original.exists() else ["mkdir", folder], check=True)
            spec.mounts.append((folder, target, False))
        sandbox = Sandbox(self.machine, service.get("hostname", name), service.get("network_mode") != "none")
        if name in self.before_start:
            self.before_start[name](sandbox)
        return Container(self.machine, image, sandbox, spec, streams)

    def is_healthy(self, name: str) -> bool:
        kind, *command = self.services[name]["healthcheck"]["test"]
        assert kind == "CMD"
        assert self.containers[name].is_running(), f"{name} has ended"
        # Docker passes its client's proxy on to every container, and no proxy can reach a container's loopback.
        return self.containers[name].run("env", "http_proxy=http://127.0.0.1:1", *command).returncode == 0

    def start(self, name: str) -> None:
        """Without its dependencies, as the engine does after a reboot. The container gets another address."""
        if name not in self.containers or not self.containers[name].is_running():
            self.containers[name] = self.create(name)
            addresses = {other: container.sandbox.address for other, container in self.containers.items()}
            for container in self.containers.values():
                container.sandbox.resolve(addresses)

    def up(self, name: str) -> bool:
        for other, needs in self.services[name].get("depends_on", {}).items():
            if not self.up(other):
                return False
            if needs["condition"] == "service_healthy":
                wait_for(f"{other} is healthy", lambda other=other: self.is_healthy(other))
            elif self.containers[other].process.wait(300) != 0:
                return False
        self.start(name)
        return True

    def stop(self, name: str) -> None:
        grace_s = int(self.services[name].get("stop_grace_period", "10s").removesuffix("s"))
        if name in self.containers and self.containers[name].is_running():
            assert self.containers[name].stop(grace_s) == 0, f"{name} did not stop cleanly within {grace_s} s"

    def docker(self, arguments: list[str], _: str, streams: list[int]) -> int:
        self._read_file()
        stdio = dict(zip(("stdin", "stdout", "stderr"), streams))
        services = [name for name, service in self.services.items() if "profiles" not in service]
        if arguments[1] == "--profile":
            services += [name for name, service in self.services.items() if arguments[2] in service.get("profiles", [])]
            del arguments[1:3]
        match arguments:
            case ["compose", "up", "--detach", "--wait", *names]:
                for name in names or services[-1:]:  # The last service depends on all others.
                    if not self.up(name):
                        return 1
                    wait_for(f"{name} is healthy", lambda name=name: self.is_healthy(name))
            case ["compose", "down"]:
                for name in reversed(services):
                    self.stop(name)
            case ["compose", "restart", name]:
                self.stop(name)
                self.start(name)
            case ["compose", "exec", "-T", name, *command] | ["compose", "exec", name, *command]:
                return subprocess.run(self.containers[name].inside(command), check=False, **stdio).returncode
            case ["compose", "run", "--rm", "--no-deps", "--workdir", directory, name, *command]:
                return self.create(name, command, streams, directory).process.wait()
            case ["compose", "run", "--rm", "--no-deps", "-T", name, *command]:
                return self.create(name, command, streams).process.wait()
            case ["compose", "build"]:
                pass  # images.py has built them
            case _:
                raise NotImplementedError(arguments)
        return 0
