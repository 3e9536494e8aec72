/* The sale page: which sale (from the path), who (the token in the link's fragment) and which order is being paid
 * (?paying=ORDER, from the shop's checkout) for the element.
 *
 * The token is taken out of the address at once, so that nobody copies it with the link, and kept as long as the tab
 * lives. A visitor without one can go to the gateway's sign-in-url, which is told the sale and no address to return to. */
import "./@{sale.js}"

const NAME = "holdfast-token"
const sale = document.querySelector("holdfast-sale"), id = decodeURIComponent(location.pathname.split("/").pop())
const QUERY_NAME = `holdfast-query ${id}` /* of the page that the visitor left to sign in, perhaps in another tab */

function takeQuery() {
    try {
        const kept = localStorage.getItem(QUERY_NAME)
        localStorage.removeItem(QUERY_NAME)
        return location.search || kept || ""
    } catch {
        return location.search
    }
}

const signInUrl = () => sale.dataset.signIn.replaceAll("{sale}", encodeURIComponent(id))

function signIn() {
    try {
        localStorage.setItem(QUERY_NAME, location.search)
    } catch { /* the visitor returns to the plain page */ }
    location.assign(signInUrl())
}

function onTokenNeeded(event) {
    if (event.detail.claim) return /* this page has no captcha */
    event.preventDefault()
    if (event.detail.pressed) signIn()
}

function signOut() {
    const url = new URL(signInUrl(), location.href)
    url.searchParams.set("sign_out", "1")
    useToken("")
    location.assign(url)
}

/* Whether the token says that its issuer can end the buyer's session. */
function offersSignOut(token) {
    try {
        return JSON.parse(atob(token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/"))).sign_out === true
    } catch {
        return false
    }
}

/* An empty token makes the buyer a visitor. */
function useToken(token) {
    try {
        if (token) sessionStorage.setItem(NAME, token)
        else sessionStorage.removeItem(NAME)
    } catch { /* the browser keeps nothing: the link has to be opened again after a reload */ }
    sale.signOut = sale.dataset.signIn && offersSignOut(token) ? signOut : null
    sale.token = token
}

function takeToken() {
    const found = /^#token=([\w.-]*)$/.exec(location.hash)
    if (found) {
        history.replaceState(null, "", location.pathname + takeQuery())
        useToken(found[1])
    }
    return found
}

function restoreToken() {
    try {
        useToken(sessionStorage.getItem(NAME))
    } catch { /* as above */ }
}

if (!takeToken()) restoreToken()
const query = new URLSearchParams(location.search)
sale.setAttribute("paying", query.get("paying") ?? "")
if (sale.dataset.signIn) {
    sale.signIn = signIn
    sale.addEventListener("holdfast-token-needed", onTokenNeeded)
}
/* A cache may have given the page of another language. The first one is for browsers that ask for none of them. */
const page = document.documentElement, languages = page.dataset.languages.split(" "), primary = tag => tag.split("-")[0]
const fitting = tag => [tag, primary(tag)].find(l => languages.includes(l)) ?? languages.find(l => primary(l) === primary(tag))
page.lang = [query.get("lang") ?? "", ...navigator.languages].map(fitting).find(Boolean) ?? languages[0]
addEventListener("hashchange", takeToken)
/* After a sign-out, the Back button must not bring back a page that still has the token. */
addEventListener("pageshow", event => event.persisted && sale.signOut && restoreToken())
sale.addEventListener("holdfast-state", event => {
    const { headline, title, lang } = event.detail
    document.title = title ? `${headline} · ${title}` : headline
    page.lang = lang
})
sale.setAttribute("sale", id)
