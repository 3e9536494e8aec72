// Restricts fetch to HTTP/1.1, where a timeout closes the connection. By default, fetch prefers HTTP/2 and keeps a connection
// that has fallen silent, so every retry would time out too. The checkout service has a simpler version of this module.

type Dispatcher = NonNullable<RequestInit["dispatcher"]> & { isMockActive?: boolean }

/**
 * Node.js and the package undici keep a default dispatcher for each version of their handler interface. It includes a proxy or
 * a mock that the program has set.
 */
function defaultDispatcher(version: 1 | 2): Dispatcher | undefined {
    return Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`)) as Dispatcher | undefined
}

export function fetchHttp1(url: string | URL, options: RequestInit): Promise<Response> {
    void Response // Node.js creates the dispatchers when a class of fetch is first used.
    const current = defaultDispatcher(2)
    if (!current) return fetch(url, options)
    const dispatch: Dispatcher["dispatch"] = (request, handler) => {
        // The program may have replaced fetch with that of undici 7 or earlier, whose handlers have version 1.
        const target = handler.onRequestStart ? current : defaultDispatcher(1) ?? current
        const restricted = { ...request, allowH2: false }
        return target.dispatch(restricted, handler)
    }
    return fetch(url, { ...options, dispatcher: { dispatch, isMockActive: current.isMockActive } as Dispatcher })
}
