/* A node with its class and content; texts get in as text. */
export function node(tag, className, ...content) {
    const e = document.createElement(tag)
    if (className) e.className = className
    e.append(...content)
    return e
}

/* A node without a text is hidden. */
export function setText(e, text) {
    text ||= ""
    if (e.textContent !== text) e.textContent = text
    e.hidden = !text
}
