// integrations/demo without a browser. Its build steps are left out, because other tests are using their output.
import assert from "node:assert/strict"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { test } from "node:test"
import { fileURLToPath } from "node:url"
import { reservePort } from "../support/ports.js"

const MAIN = fileURLToPath(new URL("main.js", import.meta.url))
const SCRIPT = fileURLToPath(new URL("../../../../demo", import.meta.url))

test("--once goes through the whole story, even if the shell names a proxy", async () => {
    const env = { ...process.env, http_proxy: `http://127.0.0.1:${await reservePort()}`, no_proxy: "", NO_PROXY: "" }
    const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, "--once"], { encoding: "utf8", env })
    assert.equal(status, 0, stdout + stderr)
    assert.match(stdout, /every step worked/)
})

test("without a recent Node.js or a container engine, it says how to get one before it builds anything", context => {
    const dir = mkdtempSync(`${tmpdir()}/holdfast-old-node-`)
    context.after(() => rmSync(dir, { recursive: true }))
    for (const program of ["node", "docker", "podman"]) {
        writeFileSync(`${dir}/${program}`, "#!/bin/sh\nexit 1\n", { mode: 0o755 })
    }
    const { status, stderr } = spawnSync(SCRIPT, { encoding: "utf8", env: { PATH: `${dir}:${process.env.PATH}` } })
    assert.equal(status, 1)
    assert.match(stderr, /Node\.js 26.*nodejs\.org\/en\/download.*Docker or Podman.*dependencies\.md lists\.\n$/s)
})
