// For `pack`: copies a package of the workspace to a folder, with a tree of the dependencies that it has in the workspace.
// npm itself does not bundle what a workspace keeps in its top folder.
//   node bundle.mjs PACKAGE FOLDER
import { cpSync, existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs"
import path from "node:path"

const [source, target] = process.argv.slice(2).map(folder => path.resolve(folder))
const manifestOf = folder => JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8"))

/** Looks for a module as Node.js does. */
function resolve(folder, name, exists) {
    const candidate = path.join(folder, "node_modules", name)
    if (exists(candidate)) return candidate
    return folder === path.dirname(folder) ? undefined : resolve(path.dirname(folder), name, exists)
}

/** The copies, each with its original. The loop also visits those that it adds, breadth first. */
const copies = new Map([[target, source]])
for (const [copy, original] of copies) {
    cpSync(original, copy, { recursive: true, filter: file => file !== path.join(original, "node_modules") })
    const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = manifestOf(original)
    const peers = Object.keys(peerDependencies).filter(name => !peerDependenciesMeta?.[name]?.optional)
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
        const installed = resolve(original, name, existsSync)
        if (!installed && optionalDependencies?.[name]) continue
        const wanted = realpathSync(installed), visible = resolve(copy, name, folder => copies.has(folder))
        if (copies.get(visible) !== wanted) copies.set(path.join(visible ? copy : target, "node_modules", name), wanted)
    }
}

const manifest = manifestOf(target)
writeFileSync(path.join(target, "package.json"), JSON.stringify({
    ...manifest, scripts: undefined, devDependencies: undefined, bundleDependencies: Object.keys(manifest.dependencies),
}, null, 2) + "\n")
