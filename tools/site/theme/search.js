// The search page. It indexes the sections that site_search.py wrote, and lists those that match the field in the header.
/* global lunr, SECTIONS */
const RESULTS_MAX = 30;
const EXCERPT_MAX = 280;
const WORD = /([\p{L}\p{N}]+)/u;
// The manual uses one term for one thing. These are other words that readers type.
const SYNONYMS = {
    customer: "buyer", inventory: "stock", email: "mail", ssl: "tls", postgres: "postgresql", raffle: "draw", lottery: "draw",
    coupon: "voucher", vat: "tax", k8s: "kubernetes",
};

// Names such as orders-max, SOLD_OUT and /v1/orders are found by their parts.
lunr.tokenizer.separator = /[^\p{L}\p{N}]+/u;

const stemOf = word => String(lunr.stemmer(new lunr.Token(word)));
const usualStems = new Map(Object.entries(SYNONYMS).map(pair => pair.map(stemOf)));
const replaceSynonym = token => token.update(stem => usualStems.get(stem) ?? stem);
lunr.Pipeline.registerFunction(replaceSynonym, "replaceSynonym");

const index = lunr(builder => {
    builder.pipeline.add(replaceSynonym);
    builder.field("heading", { boost: 2 });
    builder.field("page", { boost: 0.5 });
    builder.field("text");
    builder.b(0.4); // Long reference tables are as relevant as short sections.
    SECTIONS.forEach((section, id) => builder.add({ ...section, id }, { boost: section.weight }));
});

function stemsOf(text) {
    return lunr.tokenizer(text).filter(lunr.stopWordFilter).map(token => String(replaceSynonym(lunr.stemmer(token))));
}

// A section ranks higher the more of the words it has, and if it has the exact phrase. That matters most for a name.
function find(phrase, stems) {
    const phraseBoost = phrase.includes(" ") ? 1.5 : 4;
    const matches = index.query(query => {
        for (const stem of stems) {
            const isUnfinished = !(stem in index.invertedIndex);
            query.term(isUnfinished ? `${stem}*` : stem, { usePipeline: false });
        }
    });
    const ranked = matches.map(({ ref, score, matchData }) => {
        const section = SECTIONS[ref];
        const hasPhrase = `${section.heading}\n${section.text}`.toLowerCase().includes(phrase);
        return { section, rank: score * Object.keys(matchData.metadata).length * (hasPhrase ? phraseBoost : 1) };
    });
    return ranked.sort((a, b) => b.rank - a.rank).slice(0, RESULTS_MAX).map(result => result.section);
}

// The paragraph or table row that matches best.
function excerptOf(text, phrase, stems) {
    const rank = line => [phrase, ...stems].filter(part => line.toLowerCase().includes(part)).length;
    const best = text.split("\n").reduce((a, b) => (rank(b) > rank(a) ? b : a));
    return best.length > EXCERPT_MAX ? `${best.slice(0, EXCERPT_MAX)}…` : best;
}

function element(name, ...children) {
    const created = document.createElement(name);
    created.append(...children);
    return created;
}

function resultOf({ url, page, heading, text }, phrase, stems) {
    const link = element("a", page === heading ? page : `${page} › ${heading}`);
    link.href = url;
    const words = excerptOf(text, phrase, stems).split(WORD);
    const marked = words.map(word => (stems.includes(stemsOf(word)[0]) ? element("mark", word) : word));
    return element("li", link, element("p", ...marked));
}

function show(typed) {
    const phrase = typed.trim().toLowerCase();
    const stems = stemsOf(phrase);
    const sections = stems.length ? find(phrase, stems) : [];
    const verdict = `${sections.length ? "The best matches" : "Nothing was found"} for “${typed}”`;
    document.querySelector("[role=status]").textContent = phrase ? verdict : "Type a question, an option or an error code.";
    document.getElementById("results").replaceChildren(...sections.map(section => resultOf(section, phrase, stems)));
}

const field = document.querySelector("[name=q]");
field.value = new URLSearchParams(location.search).get("q") ?? "";
field.addEventListener("input", () => {
    show(field.value);
    history.replaceState(null, "", `?${new URLSearchParams({ q: field.value })}`);
});
field.form.addEventListener("submit", event => event.preventDefault());
field.focus();
show(field.value);
