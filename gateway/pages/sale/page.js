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

function signIn(event) {
    if (event.detail.claim) return /* this page has no captcha */
    event.preventDefault()
    if (!event.detail.pressed) return
    try {
        localStorage.setItem(QUERY_NAME, location.search)
    } catch { /* the visitor returns to the plain page */ }
    location.assign(sale.dataset.signIn.replaceAll("{sale}", encodeURIComponent(id)))
}

function takeToken() {
    const found = /^#token=([\w.-]+)$/.exec(location.hash)
    if (found) {
        history.replaceState(null, "", location.pathname + takeQuery())
        try {
            sessionStorage.setItem(NAME, found[1])
        } catch { /* the browser keeps nothing: the link has to be opened again after a reload */ }
        sale.token = found[1]
    }
    return found
}

if (!takeToken()) {
    try {
        sale.token = sessionStorage.getItem(NAME)
    } catch { /* as above */ }
}
const query = new URLSearchParams(location.search)
sale.setAttribute("paying", query.get("paying") ?? "")
if (sale.dataset.signIn) sale.addEventListener("holdfast-token-needed", signIn)
/* A cache may have given the page of another language. The first one is for browsers that ask for none of them; the page
 * of an earlier release lists none. */
const page = document.documentElement, languages = (page.dataset.languages ?? page.lang).split(" "), primary = tag => tag.split("-")[0]
const fitting = tag => [tag, primary(tag)].find(l => languages.includes(l)) ?? languages.find(l => primary(l) === primary(tag))
page.lang = [query.get("lang") ?? "", ...navigator.languages].map(fitting).find(Boolean) ?? languages[0]
addEventListener("hashchange", takeToken)
sale.addEventListener("holdfast-state", event => {
    const { headline, title, lang } = event.detail
    document.title = title ? `${headline} · ${title}` : headline
    page.lang = lang
})
sale.setAttribute("sale", id)
