/**
 * Restricts fetch to HTTP/1.1, where a timeout closes the connection. By default, fetch prefers HTTP/2 and keeps a connection
 * that has fallen silent, so all later requests would time out too. The client library does not export its version.
 */

type Dispatcher = NonNullable<RequestInit["dispatcher"]>

/** Node.js and the package undici keep the default dispatcher here. It includes a proxy that the program has set. */
const GLOBAL_DISPATCHER = Symbol.for("undici.globalDispatcher.2")

export function fetchHttp1(url: string | URL, options: RequestInit): Promise<Response> {
    void Response // Node.js creates the dispatcher when a class of fetch is first used.
    const shared = Reflect.get(globalThis, GLOBAL_DISPATCHER) as Dispatcher | undefined
    const dispatcher = shared?.compose(dispatch => (request, handler) => {
        const restricted = { ...request, allowH2: false }
        return dispatch(restricted, handler)
    })
    return fetch(url, { ...options, dispatcher })
}
