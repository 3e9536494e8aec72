/* The sale page: which sale (from the path), who (the token in the link's fragment) and which order is being paid
 * (?paying=ORDER, from the shop's checkout) for the element.
 *
 * The token is taken out of the address at once, so that nobody copies it with the link, and kept as long as the tab
 * lives. */
import "./@{sale.js}"

const NAME = "holdfast-token"
const sale = document.querySelector("holdfast-sale"), query = new URLSearchParams(location.search)

function takeToken() {
    const found = /^#token=([\w.-]+)$/.exec(location.hash)
    if (found) {
        history.replaceState(null, "", location.pathname + location.search)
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
sale.setAttribute("paying", query.get("paying"))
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
sale.setAttribute("sale", decodeURIComponent(location.pathname.split("/").pop()))
