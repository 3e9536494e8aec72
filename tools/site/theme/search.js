// The search page. It indexes the sections that site_search.py wrote, and lists those that match the field in the header.
/* global lunr, SECTIONS, SYNONYMS */
const RESULTS_MAX = 30;
const CANDIDATES_MAX = 60;
const EXCERPT_MAX = 280;
const STEM_MIN = 5;
const WORD = /([\p{L}\p{N}]+)/gu;
const SENTENCE_END = /\n|\. /;
// An option, error code, field, event type or path, such as --all, SOLD_OUT, order.paid or /v1/orders.
const NAME = /--\w[\w-]*|\w+(?:[_./-]\w+)+/g;
// Otherwise, "won't" would find disputes that were won.
const CONTRACTION = /\w+n['’]t\b|['’]s\b/g;
// These words are common in questions, but say little about their subject.
const FILLERS = new Set(`anybody anyone after away before getting give go goes going handle handled happen happens instead
    know made make many much need possible put run running see someone something still two use using want way work works`.split(/\s+/));
const FILLER_WEIGHT = 0.1;
const SYNONYM_WEIGHT = 0.9;

// The stemmer would turn "production" into "product", and "customer" into "custom".
const knownStems = new Map([["production", "production"], ["customer", "customer"], ["customers", "customer"]]);

// The reader waits while the page builds its index, so each word is stemmed only once.
function stemOf(word) {
    if (!knownStems.has(word)) {
        knownStems.set(word, String(lunr.stemmer(new lunr.Token(word))));
    }
    return knownStems.get(word);
}

// Names such as orders-max, SOLD_OUT and /v1/orders are also found by their parts.
const wordsOf = text => text.toLowerCase().replace(CONTRACTION, "").match(WORD) ?? [];
const stemsOf = text => wordsOf(text).filter(lunr.stopWordFilter).map(stemOf);
const keyOf = words => words.map(stemOf).join(" ");
const synonyms = new Map(Object.entries(SYNONYMS).map(([typed, usual]) => [keyOf(wordsOf(typed)), stemsOf(usual)]));

const index = lunr(builder => {
    builder.tokenizer = stemsOf;
    builder.pipeline.reset();
    builder.field("heading", { boost: 2 });
    builder.field("keywords", { boost: 5 }); // Most sections have none, so Lunr takes any list for long and scores it low.
    builder.field("page", { boost: 0.5 });
    builder.field("text");
    builder.b(0.4); // Long reference tables are as relevant as short sections.
    SECTIONS.forEach((section, id) => builder.add({ ...section, id }, { boost: section.weight }));
});

// An unfinished word can be shorter than its stem ("kuberne") or longer ("certifica", whose stem is "certif").
function termsOf(stem) {
    if (stem in index.invertedIndex) {
        return [stem];
    }
    for (let length = stem.length - 1; length >= STEM_MIN; length--) {
        if (stem.slice(0, length) in index.invertedIndex) {
            return [`${stem}*`, stem.slice(0, length)];
        }
    }
    return [`${stem}*`];
}

// A topic is one thing that the question mentions. A section scores with the best of the topic's terms.
function topicOf(typedTerms, otherTerms, weight) {
    const scores = new Map();
    const stems = new Set();
    for (const term of [...typedTerms, ...otherTerms]) {
        const factor = typedTerms.includes(term) ? weight : weight * SYNONYM_WEIGHT;
        for (const { ref, score, matchData } of index.query(query => query.term(term, { usePipeline: false }))) {
            scores.set(SECTIONS[ref], Math.max(scores.get(SECTIONS[ref]) ?? 0, score * factor));
            Object.keys(matchData.metadata).forEach(stem => stems.add(stem));
        }
    }
    return { scores, stems, importance: weight * Math.log(1 + SECTIONS.length / scores.size) };
}

function topicsOf(phrase) {
    const words = wordsOf(phrase);
    const topics = [];
    while (words.length) {
        const word = words.shift();
        const pairSynonyms = words.length && synonyms.get(keyOf([word, words[0]]));
        if (pairSynonyms) {
            words.shift();
            topics.push(topicOf([], pairSynonyms, 1));
        } else if (lunr.stopWordFilter(word) && !/^[a-z]$/.test(word)) {
            const stem = stemOf(word);
            const typedTerms = synonyms.has(stem) ? [stem] : termsOf(stem);
            topics.push(topicOf(typedTerms, synonyms.get(stem) ?? [], FILLERS.has(word) ? FILLER_WEIGHT : 1));
        }
    }
    return topics.filter(topic => topic.scores.size);
}

const sum = numbers => numbers.reduce((a, b) => a + b, 0);
const importanceOf = topics => sum(topics.map(topic => topic.importance));
const bestFirst = (a, b) => b.rank - a.rank;
const searchableText = section => `${section.heading}\n${section.text}`.toLowerCase();
const hasName = (text, name) => text.includes(name) && text.match(NAME).includes(name);

// How much of the question a text mentions, from 0 to 1. Rare words count more.
function coverageOf(text, topics) {
    const stems = stemsOf(text);
    const mentioned = topics.filter(topic => stems.some(stem => topic.stems.has(stem)));
    return mentioned.length ? importanceOf(mentioned) / importanceOf(topics) : 0;
}

// A section ranks higher the more of the topics it has, if it has the exact phrase, and above all if it has the exact names.
function rankOf(section, phrase, names, topics) {
    const found = topics.filter(topic => topic.scores.has(section));
    const text = searchableText(section);
    const phraseBoost = text.includes(phrase) ? 1.5 : 1;
    const nameBoost = 8 ** names.filter(name => text.includes(name)).length;
    return sum(found.map(topic => topic.scores.get(section))) * importanceOf(found) * phraseBoost * nameBoost;
}

// Words that share a sentence are more likely to be the answer than words that are scattered over a section.
function closenessOf({ heading, keywords, text }, topics) {
    const sentences = [keywords, ...text.split(SENTENCE_END)];
    return Math.max(...sentences.map(sentence => coverageOf(`${heading} ${sentence}`, topics)));
}

function find(phrase, topics) {
    const names = phrase.match(NAME) ?? [];
    if (!topics.length) {
        // The index omits common words, even in a name such as --all.
        return SECTIONS.filter(section => names.some(name => hasName(searchableText(section), name)));
    }
    return SECTIONS.filter(section => topics.some(topic => topic.scores.has(section)))
        .map(section => ({ section, rank: rankOf(section, phrase, names, topics) }))
        .sort(bestFirst)
        .slice(0, CANDIDATES_MAX)
        .map(({ section, rank }) => ({ section, rank: rank * closenessOf(section, topics) }))
        .sort(bestFirst)
        .map(result => result.section);
}

// The paragraph or table row that matches best.
function excerptOf(text, phrase, topics) {
    const exact = [phrase, ...phrase.match(NAME) ?? []];
    const rank = line => exact.filter(part => line.toLowerCase().includes(part)).length + coverageOf(line, topics);
    const best = text.split("\n").map(line => ({ line, rank: rank(line) })).sort(bestFirst)[0].line;
    return best.length > EXCERPT_MAX ? `${best.slice(0, EXCERPT_MAX)}…` : best;
}

function element(name, ...children) {
    const created = document.createElement(name);
    created.append(...children);
    return created;
}

function resultOf({ url, page, heading, text }, phrase, topics) {
    const link = element("a", page === heading ? page : `${page} › ${heading}`);
    link.href = url;
    const words = excerptOf(text, phrase, topics).split(WORD);
    const marked = words.map(word => (coverageOf(word, topics) ? element("mark", word) : word));
    return element("li", link, element("p", ...marked));
}

function show(typed) {
    const phrase = typed.replace(/["“”`]/g, "").trim().toLowerCase();
    const topics = topicsOf(phrase);
    const sections = find(phrase, topics).slice(0, RESULTS_MAX);
    const verdict = `${sections.length ? "The best matches" : "Nothing was found"} for “${typed}”`;
    document.querySelector("[role=status]").textContent = phrase ? verdict : "Type a question, an option or an error code.";
    document.getElementById("results").replaceChildren(...sections.map(section => resultOf(section, phrase, topics)));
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
