// The search page. It compares the question with each passage of the sections that site_search.py wrote.
// A passage is a heading, a phrase of keywords.ini or a sentence.
// A section ranks by its closest passage, and by how often it mentions each topic of the question.
/* global lunr, FILLERS, SECTIONS, SYNONYMS */
const RESULTS_MAX = 30;
const EXCERPT_MAX = 280;
const STEM_MIN = 5;
const WORD = /([\p{L}\p{N}]+)/gu;
const SENTENCE_END = /\n|\. /;
// An option, error code, field, event type or path, such as --all, SOLD_OUT, order.paid or /v1/orders.
const NAME = /--\w[\w-]*|\w\w+(?:[_./-]\w+)+/g;
const NEGATION = /\b\w+n['’]t\b|\b(?:cannot|cant|dont|doesnt|didnt|isnt|wont)\b/g;
// A number that is not an HTTP status or a port.
const QUANTITY = /^(\d\d?|[0-3]00|\d+000)$/;
const FILLER_WEIGHT = 1;
// A word that no keyword has is often incidental, such as the name of the reader's product.
const UNINDEXED_WEIGHT = 0.7;
const SYNONYM_WEIGHT = 0.85;
const EMPHASIS_WEIGHT = 3;
const SENTENCE_WEIGHT = 0.65;

const sum = numbers => numbers.reduce((a, b) => a + b, 0);
const bestFirst = (a, b) => b.rank - a.rank;

function cached(compute) {
    const results = new Map();
    return key => results.get(key) ?? results.set(key, compute(key)).get(key);
}

// The stemmer would confuse these with "product", "custom", "account", "install" and "develop".
const UNSTEMMED = /^(production|customer|accountant|accounting|instalment|installment|developer)s?$/;
const stemOf = cached(word => word.match(UNSTEMMED)?.[1] ?? String(lunr.stemmer(new lunr.Token(word))));
const wordsOf = text => text.toLowerCase().replace(NEGATION, "not").match(WORD) ?? [];
const isStopWord = cached(word => !lunr.stopWordFilter(word) || /^[a-z]$/.test(word));
const groups = SYNONYMS.map(group => group.split(", ").map(entry => wordsOf(entry).map(stemOf).join(" ")));
const listed = new Set(groups.flat());
const pairStarts = new Set(groups.flat().filter(term => term.includes(" ")).map(term => term.split(" ")[0]));

// A term is the stem of a word, or of two words that synonyms.js lists together, such as "log in".
function termsOf(text) {
    const words = wordsOf(text);
    const terms = new Set();
    for (let i = 0; i < words.length; i++) {
        const stem = stemOf(words[i]);
        const pair = pairStarts.has(stem) && `${stem} ${stemOf(words[i + 1] ?? "")}`;
        if (listed.has(pair)) {
            terms.add(pair);
            i++;
        } else if (listed.has(stem) || !isStopWord(words[i])) {
            terms.add(stem);
        }
    }
    return terms;
}

const fillers = termsOf(FILLERS);
const indexed = new Set(SECTIONS.flatMap(section => section.keywords).flatMap(phrase => [...termsOf(phrase)]));
const sectionsWith = new Map();
for (const section of SECTIONS) {
    section.phrases = [section.heading, ...section.keywords].map(termsOf);
    section.title = termsOf(section.page);
    section.sentences = section.text.split(SENTENCE_END).map(termsOf);
    for (const passage of [section.title, ...section.phrases, ...section.sentences]) {
        passage.forEach(term => sectionsWith.set(term, (sectionsWith.get(term) ?? new Set()).add(section)));
    }
}

// An unfinished word can be shorter than its stem ("kuberne") or longer ("certifica", whose stem is "certif").
function completionsOf(term) {
    return [...sectionsWith.keys()].filter(known => known.startsWith(term) || (known.length >= STEM_MIN && term.startsWith(known)));
}

// A topic is a term with its synonyms. The fewer sections mention it, the more it weighs.
const topicOf = cached(term => {
    const isKnown = sectionsWith.has(term) || listed.has(term);
    const synonyms = isKnown ? groups.filter(group => group.includes(term)).flat() : completionsOf(term);
    const sections = new Set([term, ...synonyms].flatMap(other => [...sectionsWith.get(other) ?? []]));
    const rarity = Math.log(2 + SECTIONS.length / (sections.size + 30));
    const weight = [term, ...synonyms].some(other => indexed.has(other)) ? rarity : rarity * UNINDEXED_WEIGHT;
    return { term, synonyms, sections, weight: fillers.has(term) || QUANTITY.test(term) ? FILLER_WEIGHT : weight };
});

function topicsOf(question) {
    const terms = wordsOf(question).every(isStopWord) ? [] : [...termsOf(question)];
    return terms.map(topicOf).filter(topic => topic.sections.size);
}

function matchOf(topic, terms) {
    if (terms.has(topic.term)) {
        return 1;
    }
    return topic.synonyms.some(synonym => terms.has(synonym)) ? SYNONYM_WEIGHT : 0;
}

const overlapOf = (topics, terms) => sum(topics.map(topic => topic.weight * matchOf(topic, terms)));
const weightOf = cached(terms => sum([...terms].map(term => topicOf(term).weight)));

// A passage is close if it has much of the question, and twice as close if the two are the same.
function closenessOf(passage, topics) {
    const overlap = overlapOf(topics, passage);
    return overlap && overlap * (1 + Math.min(1, overlap / weightOf(passage)) * overlap / sum(topics.map(topic => topic.weight)));
}

// How much a section is about a topic, from 0 to 1. Each further mention adds less.
function emphasisOf(section, topic) {
    const count = passages => sum(passages.map(passage => matchOf(topic, passage)));
    const mentions = count([section.title, ...section.phrases]) + Math.sqrt(count(section.sentences)) / 3;
    return mentions / (mentions + 1);
}

function relevanceOf(section, topics) {
    const found = topics.filter(topic => topic.sections.has(section));
    if (!found.length) {
        return 0;
    }
    const closest = passages => Math.max(...passages.map(passage => closenessOf(passage, topics)));
    const emphasis = sum(found.map(topic => topic.weight * emphasisOf(section, topic)));
    return Math.max(closest(section.phrases), SENTENCE_WEIGHT * closest(section.sentences)) + EMPHASIS_WEIGHT * emphasis;
}

const namesOf = cached(section => `${section.heading}\n${section.text}`.toLowerCase().match(NAME) ?? []);
const hasOption = (section, name) => namesOf(section).includes(`--${name}`);
// A hyphenated word is a name only if it is an option: "orders-max" is one, and "read-only" is not.
const isName = word => /--|[_./]/.test(word) || SECTIONS.some(section => hasOption(section, word));

// Each exact name doubles a section's rank. It also finds a name that has no topic, such as --all.
function find(question, topics) {
    const names = question.match(NAME)?.filter(isName) ?? [];
    const rankOf = section => {
        const exact = names.filter(name => namesOf(section).includes(name) || hasOption(section, name)).length;
        return (relevanceOf(section, topics) + exact) * 2 ** exact * section.weight;
    };
    return SECTIONS.map(section => ({ section, rank: rankOf(section) }))
        .filter(result => result.rank)
        .sort(bestFirst)
        .map(result => result.section);
}

// The paragraph or table row that matches best.
function excerptOf(text, question, topics) {
    const exact = [question, ...question.match(NAME) ?? []];
    const rank = line => (1 + overlapOf(topics, termsOf(line))) * 2 ** exact.filter(part => line.toLowerCase().includes(part)).length;
    const best = text.split("\n").map(line => ({ line, rank: rank(line) })).sort(bestFirst)[0].line;
    return best.length > EXCERPT_MAX ? `${best.slice(0, EXCERPT_MAX)}…` : best;
}

function element(name, ...children) {
    const created = document.createElement(name);
    created.append(...children);
    return created;
}

function resultOf({ url, page, heading, text }, question, topics) {
    const link = element("a", page === heading ? page : `${page} › ${heading}`);
    link.href = url;
    const words = excerptOf(text, question, topics).split(WORD);
    const asked = new Set(topics.flatMap(topic => [...topic.term.split(" "), ...topic.synonyms]));
    const isAsked = word => !isStopWord(word) && asked.has(stemOf(word));
    const marked = words.map(word => (isAsked(word.toLowerCase()) ? element("mark", word) : word));
    return element("li", link, element("p", ...marked));
}

function show(typed) {
    const question = typed.replace(/["“”`]/g, "").trim().toLowerCase();
    const topics = topicsOf(question);
    const sections = find(question, topics).slice(0, RESULTS_MAX);
    const verdict = `${sections.length ? "The best matches" : "Nothing was found"} for “${typed}”`;
    document.querySelector("[role=status]").textContent = question ? verdict : "Type a question, an option or an error code.";
    document.getElementById("results").replaceChildren(...sections.map(section => resultOf(section, question, topics)));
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
