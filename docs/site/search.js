'use strict';
// Ranks the sections of the search index. A classic script, because a page that is opened from a folder cannot load modules.

const HEADING_WEIGHT = 3;
const TITLE_WEIGHT = 1.5;
const PHRASE_WEIGHT = 2;
const PREFIX_WEIGHT = 0.4;
const RESULTS_PER_PAGE = 3;
const RESULTS = 20;

/** Maps inflections to one form: upgrade, upgrades and upgrading all become "upgrad". */
const stem = (word) => word.replace(/(?<=..)ies$/, 'y').replace(/(?<=..[^s])s$/, '').replace(/(?<=...)(ing|ed|e)$/, '');
const termsOf = (text) => (text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []).map(stem);

/** Counts the terms of a text. An identifier such as deduplicationWindow is also found by its parts. */
function fieldOf(text) {
  const terms = termsOf(text);
  const parts = (text.match(/\w*[a-z]{2}[A-Z]\w*/g) ?? []).flatMap((name) => termsOf(name.replace(/(?<=[a-z])(?=[A-Z])/g, ' ')));
  const counts = new Map();
  for (const term of [...terms, ...parts]) counts.set(term, (counts.get(term) ?? 0) + 1);
  return { counts, length: terms.length, phrase: ` ${terms.join(' ')} ` };
}

/** A word that only starts with the term counts less, so that results appear while the reader is still typing. */
function frequency({ counts }, term) {
  if (counts.has(term)) return counts.get(term);
  for (const word of counts.keys()) if (word.startsWith(term)) return PREFIX_WEIGHT;
  return 0;
}

/** The score of a heading or a page title: the fewer other words it has, the better it matches. */
const headingScore = (field, term, queryLength) =>
  Math.min(1, frequency(field, term)) * (1 + Math.min(1, queryLength / Math.max(1, field.length)));

/** The term frequency component of BM25. */
function bodyScore(field, term, averageLength) {
  const count = frequency(field, term);
  return (count * 2.2) / (count + 1.2 * (0.5 + (0.5 * field.length) / averageLength));
}

/**
 * Returns a function from a query to its results, best first. A section matches if its page title, heading or text contains every term.
 * The weight of an entry comes from navigation.json, and ranks guides above reference pages and internals.
 */
globalThis.createSearch = (entries) => {
  const sections = entries.map((entry) => ({ entry, title: fieldOf(entry.title), heading: fieldOf(entry.heading), body: fieldOf(entry.text) }));
  const averageLength = sections.reduce((sum, { body }) => sum + body.length, 0) / sections.length;

  function score({ entry, title, heading, body }, terms) {
    const scores = terms.map((term) => HEADING_WEIGHT * headingScore(heading, term, terms.length)
      + TITLE_WEIGHT * headingScore(title, term, terms.length) + bodyScore(body, term, averageLength));
    if (scores.includes(0)) return 0;
    const phrases = terms.length > 1 ? [heading, body].filter(({ phrase }) => phrase.includes(` ${terms.join(' ')} `)).length : 0;
    return entry.weight * (scores.reduce((sum, one) => sum + one) / terms.length + PHRASE_WEIGHT * phrases);
  }

  return (query) => {
    const terms = termsOf(query);
    if (terms.length === 0) return [];
    const perPage = new Map();
    return sections
      .map((section) => ({ ...section.entry, score: score(section, terms) }))
      .filter((result) => result.score > 0)
      .sort((one, other) => other.score - one.score)
      .filter(({ page }) => perPage.set(page, (perPage.get(page) ?? 0) + 1).get(page) <= RESULTS_PER_PAGE)
      .slice(0, RESULTS);
  };
};
