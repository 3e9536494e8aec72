#!/usr/bin/python3
"""systemctl where no systemd runs: starts services as their unit files say, as far as a test needs it.

    systemctl enable --now UNIT...    systemctl stop|restart|reload|try-reload-or-restart UNIT...

What of a unit counts here: ConditionPathExists, User, Group, StateDirectory and LogsDirectory with their modes, UMask,
LimitNOFILE, EnvironmentFile, ExecStart, ExecReload, AmbientCapabilities, and no new privileges.
Output goes to /var/log/UNIT.log.
"""
import os
import pathlib
import resource
import shlex
import shutil
import signal
import subprocess
import sys
import time

UNITS = pathlib.Path("/usr/lib/systemd/system")


def read(unit: str) -> "dict[str, str]":
    return read_values(UNITS / f"{unit}.service")


def read_values(path: pathlib.Path) -> "dict[str, str]":
    """The last value of each name: no list is needed here."""
    lines = path.read_text(encoding="utf-8").splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] not in "#;")


def pid_of(unit: str) -> int:
    """0: it does not run. Nobody here collects the exit status of what has ended, so that it stays as a zombie."""
    try:
        pid = int(pathlib.Path(f"/run/{unit}.pid").read_text(encoding="ascii"))
        state = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()[0]
        return 0 if state == "Z" else pid
    except (OSError, ValueError):
        return 0


def start(unit: str) -> None:
    values = read(unit)
    if not os.path.exists(values.get("ConditionPathExists", "/")):
        print(f"{unit}.service: skipped, {values['ConditionPathExists']} is not there", file=sys.stderr)
        return
    if pid_of(unit):
        return
    user, group = values["User"], values["Group"]
    for name, above in (("StateDirectory", "/var/lib"), ("LogsDirectory", "/var/log")):
        if name in values:
            own = pathlib.Path(above, values[name])
            own.mkdir(parents=True, exist_ok=True)
            shutil.chown(own, user, group)
            own.chmod(int(values.get(f"{name}Mode", "0755"), 8))
    environment = read_values(pathlib.Path(values["EnvironmentFile"])) if "EnvironmentFile" in values else {}
    environment = dict(word.split("=", 1) for word in values.get("Environment", "").split()) | environment
    command = [part for word in shlex.split(values["ExecStart"])
               for part in (shlex.split(environment.get(word.strip("${}"), "")) if word.startswith("$") else [word])]
    kept = ",".join(["-all", *(f"+{name[4:].lower()}" for name in values.get("AmbientCapabilities", "").split())])
    words = ["setpriv", f"--reuid={user}", f"--regid={group}", "--init-groups", "--no-new-privs", f"--bounding-set={kept}",
             f"--inh-caps={kept}", f"--ambient-caps={kept}", *command]
    if "LimitNOFILE" in values:
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]  # in a container root may not raise it
        words = ["prlimit", f"--nofile={min(int(values['LimitNOFILE']), most)}", *words]
    with open(f"/var/log/{unit}.log", "ab") as log:
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                   cwd="/", umask=int(values.get("UMask", "0022"), 8),
                                   env={"PATH": "/usr/bin:/usr/sbin", **environment})
    pathlib.Path(f"/run/{unit}.pid").write_text(str(process.pid), encoding="ascii")


def stop(unit: str) -> None:
    pid = pid_of(unit)
    if pid:
        os.kill(pid, signal.SIGTERM)
    while pid_of(unit):
        time.sleep(0.05)


def reload(unit: str) -> None:
    command = read(unit)["ExecReload"].replace("$MAINPID", str(pid_of(unit)))
    subprocess.run(shlex.split(command), check=True)


def reload_running(pattern: str) -> None:
    for unit in [path.stem for path in pathlib.Path("/run").glob(f"{pattern}.pid") if pid_of(path.stem)]:
        reload(unit)


def main() -> int:
    words = [w for w in sys.argv[1:] if w != "--now"]
    verbs = {"enable": [start], "start": [start], "stop": [stop], "restart": [stop, start], "reload": [reload],
             "try-reload-or-restart": [reload_running]}
    if len(words) < 2 or words[0] not in verbs or (words[0] == "enable" and "--now" not in sys.argv):
        print(f"systemctl: this stand-in does not know: {' '.join(sys.argv[1:])}", file=sys.stderr)
        return 1
    for unit in words[1:]:
        for action in verbs[words[0]]:
            action(unit.removesuffix(".service"))
    return 0


if __name__ == "__main__":
    sys.exit(main())
