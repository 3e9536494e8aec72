/** The style sheet of the staff pages, and the script of their picture fields. */

export const STYLE = `
    :root { color-scheme: light dark; background: Canvas; font: 1rem/1.5 system-ui, sans-serif; --rule: 1px solid #8886 }
    * { box-sizing: border-box }
    body { max-width: 44rem; margin: 0 auto; padding: 0 1rem 3rem; overflow-wrap: anywhere }
    header { display: flex; gap: .75rem; align-items: center; padding: .5rem 0; border-bottom: var(--rule) }
    header a { font-weight: 700; flex: none } header small { flex: 1; text-align: right;
        overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
    header button { margin: 0; padding: 0; border: 0; background: none; color: inherit; text-decoration: underline }
    h1 { font-size: 1.5rem; margin: 1.25rem 0 .5rem } h2 { font-size: 1.125rem; margin: 0 0 .5rem }
    section { border: var(--rule); border-radius: .75rem; padding: 1rem; margin-top: 1rem }
    p { margin: .5rem 0 } a { color: inherit } small { display: block; font-size: .875rem; font-weight: 400 }
    ul { list-style: none; margin: 0; padding: 0 } li { padding: .625rem 0 } li + li { border-top: var(--rule) }
    table { width: 100%; border-collapse: collapse } th { text-align: left; font-weight: inherit; padding: .125rem 0 }
    td { text-align: right; white-space: nowrap; padding-left: 1rem; font-variant-numeric: tabular-nums }
    tfoot { font-weight: 600; border-top: var(--rule) }
    label { display: block; font-weight: 600; margin-top: .75rem }
    input, select, textarea, button, .button { min-height: 2.75rem; padding: .5rem .75rem; font: inherit;
        border: 1px solid #888; border-radius: .5rem }
    input, select, textarea, progress { display: block; width: 100%; min-width: 0; margin-top: .25rem; font-weight: 400 }
    [type=checkbox], [type=radio] { display: inline-block; flex: none; width: 1.5rem; min-height: 1.5rem; margin: 0 .5rem 0 0;
        vertical-align: top }
    button, .button { margin-top: .75rem; font-weight: 600; cursor: pointer; background: CanvasText; color: Canvas }
    .button { margin: 0; text-decoration: none }
    details { border-top: var(--rule); margin-top: .75rem } summary { padding-top: .75rem; font-weight: 600; cursor: pointer }
    mark { background: #8883; color: inherit; border-radius: 1rem; padding: .125rem .625rem; white-space: nowrap }
    [role=alert], [role=status], .warning { padding: .625rem .75rem; border-left: .25rem solid #c80; background: #c802 }
    [role=alert] { border-color: #d33; background: #d332 } [role=status] { border-color: #2a5; background: #2a52 }
    .mistake { margin: .25rem 0; padding-left: .5rem; border-left: .25rem solid #d33; font-weight: 600 }
    [aria-invalid] { border: 2px solid #d33 } [readonly] { background: #8882; border-color: transparent }
    fieldset { margin: 0; padding: 0; border: 0 } legend { padding: .75rem 0 0; font-weight: 600 }
    legend ~ .choice { font-weight: 400 } .choice { display: flex; align-items: start }
    form:has([value=first_come]:checked) .for-turns, form:has([value=draw]:not(:checked)) .for-draw { display: none }
    .sizes { display: grid; grid-template-columns: 4fr 3fr 4fr 7fr; gap: 0 .5rem; margin-top: .25rem }
    @media (max-width: 40rem) { .sizes { grid-template-columns: 4fr 3fr 4fr } .sizes > b:last-child { display: none }
        .sizes > input:last-child { grid-column: 1 / -1; margin-bottom: .875rem } }
    .spread { display: flex; gap: 1rem; justify-content: space-between; align-items: baseline }
    .spread > :last-child, thead th + th { text-align: right } thead { font-size: .875rem; border-bottom: var(--rule) }
    thead th { white-space: nowrap } table + ul { margin-top: .75rem; border-top: var(--rule) }
    img { display: block; max-width: 100%; max-height: 20rem; border-radius: .5rem }
    .thumbnail { display: flex; gap: 1rem; margin-top: .75rem } .thumbnail img { max-width: 40%; max-height: 6rem }
    .product { display: flex; gap: 1rem; align-items: start; margin-bottom: .75rem }
    .product img { max-width: 40%; max-height: 10rem } .product p { margin: 0 }
    .button.wide { display: block; margin-top: .75rem; text-align: center }
    .drops li { position: relative; display: grid; grid-template-columns: 4.5rem minmax(0, 1fr); gap: .75rem }
    .drops a { font-weight: 600; text-decoration: none } .drops a:hover { text-decoration: underline }
    .drops a::after { content: ""; position: absolute; inset: 0 }
    .drops .spread { flex-wrap: wrap; gap: 0 .5rem } .drops p { margin: .125rem 0 0; font-variant-numeric: tabular-nums }
    .drops mark { font-size: .8125rem } .drops .attention { background: #c805; font-weight: 600 }
    .drops p mark { display: inline-block; white-space: normal }
    .tile { height: 4.5rem; border-radius: .5rem; background: #8882 } .tile img { width: 100%; height: 100%; object-fit: cover }
    nav.spread { margin-top: 1rem } nav.spread > span { flex: 1 }
    svg { display: block; border-top: 1px dashed #888; fill: #3b82c4 }`

/**
 * Scales a chosen picture down before it is uploaded. A phone's photo has megabytes and often its location, and the browser
 * can decode whatever its device produces. Small drawings stay as they are, because JPEG has no transparency.
 */
export const PICTURE_SCRIPT = `
document.querySelector("[type=file][name=picture]")?.addEventListener("change", async ({ target: input }) => {
    const SIDE_MAX = 1340
    const BYTES_MAX = 400000
    const [file] = input.files
    input.setCustomValidity("")
    if (!file || file.size <= BYTES_MAX && /png|gif|webp/.test(file.type)) return
    input.setCustomValidity("The picture is still being prepared.")
    try {
        const image = await createImageBitmap(file)
        const scale = Math.min(SIDE_MAX / Math.max(image.width, image.height), 1)
        const canvas = document.createElement("canvas")
        canvas.width = Math.max(Math.round(image.width * scale), 1)
        canvas.height = Math.max(Math.round(image.height * scale), 1)
        const context = canvas.getContext("2d")
        context.fillStyle = "white"
        context.fillRect(0, 0, canvas.width, canvas.height)
        context.imageSmoothingQuality = "high"
        context.drawImage(image, 0, 0, canvas.width, canvas.height)
        let jpeg
        for (const quality of [0.85, 0.7, 0.5]) {
            jpeg = await new Promise(resolve => canvas.toBlob(resolve, "image/jpeg", quality))
            if (jpeg.size <= BYTES_MAX) break
        }
        if (input.files[0] !== file) return
        const transfer = new DataTransfer()
        transfer.items.add(new File([jpeg], file.name, { type: jpeg.type }))
        input.files = transfer.files
        input.setCustomValidity("")
    } catch {
        // The server refuses a small file beside its field. A large one would not reach it.
        input.setCustomValidity(file.size > BYTES_MAX ? "This file cannot be read. Choose a JPEG or PNG picture." : "")
    }
})`
