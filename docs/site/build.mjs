// Makes static pages of the repository's documents: node docs/site/build.mjs OUTPUT-FOLDER [OPENAPI-FILE]
// Each page stays where its document is, so that links between them hold below any address and from a folder. A dead link ends the build.
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Marked } from 'marked';
import { apiDocument, postmanCollection } from './api.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const root = resolve(here, '../..');
const out = resolve(process.argv[2] ?? join(root, 'dist/site'));
const escape = (text) => text.replace(/[&<>"]/g, (one) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' })[one]);
const pageOf = (path) => (path.endsWith('.md') ? path.replace(/\.md$/, '.html') : `${path}/index.html`);
const plain = (html) => html.replace(/<[^>]*>/g, '').replace(/&lt;/g, '<').replace(/&gt;/g, '>').replace(/&quot;/g, '"').replace(/&#39;/g, "'").replace(/&amp;/g, '&');

const pages = new Map(); // by path of the document; in the order in which links lead to them
const files = new Set(); // linked, and copied as they are
const links = []; // to be checked when all headings are known
const made = new Map(); // by path: files that are not in the repository
if (process.argv[3]) {
  const description = JSON.parse(readFileSync(process.argv[3], 'utf8'));
  made.set('docs/calls.md', apiDocument(description));
  made.set('docs/openapi.json', JSON.stringify(description));
  made.set('docs/goqueue.postman_collection.json', JSON.stringify(postmanCollection(description), null, 1));
}

const navigation = JSON.parse(readFileSync(join(here, 'navigation.json'), 'utf8'));
if (!made.size) for (const section of navigation) delete section.pages['docs/calls.md'];
const waiting = navigation.flatMap((section) => Object.keys(section.pages));
const documentsOf = (folder) => readdirSync(join(root, folder)).filter((name) => name.endsWith('.md')).map((name) => `${folder}/${name}`);
const unlisted = ['start', 'build', 'clients', 'operate', 'reference', 'releases'].flatMap((part) => documentsOf(`docs/${part}`)).filter((path) => !waiting.includes(path));
if (unlisted.length) throw new Error(`add these pages to docs/site/navigation.json: ${unlisted.join(', ')}`);
waiting.push(...documentsOf('docs')); // released programs link to these

/** Where a link leads: documents become pages, folders lists of their documents. */
function follow(from, href) {
  if (/^[a-z]+:/i.test(href)) return href;
  const [target, anchor] = href.split('#');
  const path = target ? posix.normalize(posix.join(posix.dirname(from), target)).replace(/\/$/, '') : from;
  if (path.startsWith('..') || !(made.has(path) || existsSync(join(root, path)))) throw new Error(`${from} links to ${href}, which is not there`);
  const isFolder = !made.has(path) && statSync(join(root, path)).isDirectory();
  const isPage = isFolder || path.endsWith('.md');
  if (isPage) waiting.push(path);
  else files.add(path);
  if (anchor) links.push({ from, path, anchor });
  const page = isPage ? pageOf(path) : path;
  return (target ? posix.relative(posix.dirname(pageOf(from)), page) : '') + (anchor ? `#${anchor}` : '');
}

/** A folder shows its documents by their titles, or else its files. */
function listOf(folder) {
  const names = readdirSync(join(root, folder)).filter((name) => statSync(join(root, folder, name)).isFile()).sort();
  const documents = names.filter((name) => name.endsWith('.md'));
  const title = (name) => /^# (.*)$/m.exec(readFileSync(join(root, folder, name), 'utf8'))?.[1] ?? name;
  return `# ${folder}\n\n${(documents.length ? documents : names).map((name) => `- [${name.endsWith('.md') ? title(name) : name}](${name})`).join('\n')}\n`;
}

function read(path) {
  const isFolder = !path.endsWith('.md');
  const from = isFolder ? `${path}/index.md` : path;
  const ids = new Map();
  const sections = [];
  const marked = new Marked({
    renderer: {
      heading({ tokens, depth }) {
        const html = this.parser.parseInline(tokens);
        const slug = plain(html).toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, '').replace(/\s/g, '-'); // as the usual hosts of repositories do it
        const count = ids.get(slug) ?? 0;
        ids.set(slug, count + 1);
        const id = count ? `${slug}-${count}` : slug;
        sections.push({ id, title: plain(html) });
        return `<h${depth} id="${id}">${html} <a class="here" href="#${id}" aria-label="link to this section">#</a></h${depth}>\n`;
      },
      link({ href, tokens }) {
        return `<a href="${escape(follow(from, href))}">${this.parser.parseInline(tokens)}</a>`;
      },
      image({ href, text }) {
        return `<img src="${escape(follow(from, href))}" alt="${escape(text)}" loading="lazy">`;
      },
      table(token) {
        return `<div class="wide">${tableOf(this, token)}</div>`;
      },
    },
  });
  const html = marked.parse(made.get(path) ?? (isFolder ? listOf(path) : readFileSync(join(root, path), 'utf8')));
  pages.set(path, { page: pageOf(from), title: sections[0]?.title ?? path, html, sections, from });
}

function tableOf({ parser }, { header, rows }) {
  const row = (cells, tag) => `<tr>${cells.map((cell) => `<${tag}>${parser.parseInline(cell.tokens)}</${tag}>`).join('')}</tr>`;
  return `<table><thead>${row(header, 'th')}</thead><tbody>${rows.map((cells) => row(cells, 'td')).join('')}</tbody></table>`;
}

/** One search entry for each heading. A page that the navigation does not list, such as an ADR, belongs to the last section: internals. */
function entriesOf([path, { page, title, html }]) {
  const { title: section, searchWeight: weight } = navigation.find((one) => path in one.pages) ?? navigation.at(-1);
  return html.split(/(?=<h[1-6] id=)/).filter((part) => part.startsWith('<h')).map((part) => {
    const [, id, heading] = /^<h\d id="([^"]*)">(.*?) <a class="here"/s.exec(part);
    const text = plain(part.slice(part.indexOf('</h') + 5).replace(/<\/(?:td|th|p|li|pre)>/g, ' ')).replace(/\s+/g, ' ').trim();
    return { page, id, title, heading: plain(heading), text, section, weight };
  });
}

/** The links of one navigation section, as seen from the given page. */
function linksOf(section, from) {
  const link = (page, text) => `<a href="${posix.relative(posix.dirname(from), page)}"${page === from ? ' aria-current="page"' : ''}>${escape(text)}</a>`;
  return `<ul>\n${Object.entries(section.pages).map(([path, text]) => `<li>${link(pageOf(path), text)}</li>`).join('\n')}\n</ul>`;
}

const fill = (template, values) => readFileSync(join(here, template), 'utf8').replace(/\{\{(\w+)\}\}/g, (_, name) => values[name]);

/** The landing page shows the README's first two shell blocks, which an acceptance test runs. */
function landingPage() {
  const blocks = pages.get('README.md').html.match(/<pre><code class="language-sh">.*?<\/pre>/gs).slice(0, 2);
  const html = fill('landing.html', {
    quickStart: `<p>Start a broker:</p>${blocks[0]}<p>Publish a message and read it back:</p>${blocks[1]}`.replace(/ +# .*/g, ''),
    sections: navigation.map((one) => `<div><h2>${one.title}</h2><p>${one.description}</p>${linksOf(one, 'index.html')}</div>`).join('\n'),
  });
  for (const [, href] of html.matchAll(/href="([^"]*)"/g)) {
    if (![...pages.values()].some(({ page }) => page === href)) throw new Error(`the landing page links to ${href}, which is not a page`);
  }
  return { page: 'index.html', title: 'Streams and work queues', html, layout: 'landing' };
}

while (waiting.length > 0) {
  const path = waiting.shift();
  if (!pages.has(path)) read(path);
}

const dead = links.filter(({ path, anchor }) => !pages.get(path)?.sections.some((one) => one.id === anchor));
if (dead.length) throw new Error(`no such headings:\n${dead.map(({ from, path, anchor }) => `  ${from}: ${path}#${anchor}`).join('\n')}`);

rmSync(out, { recursive: true, force: true });
const write = (path, text) => {
  mkdirSync(dirname(join(out, path)), { recursive: true });
  writeFileSync(join(out, path), text);
};
for (const { page, title, html, layout = 'document' } of [landingPage(), ...pages.values()]) {
  const top = posix.relative(posix.dirname(page), '.') || '.';
  const menu = navigation.map((section) => `<p>${section.title}</p>\n${linksOf(section, page)}`).join('\n');
  write(page, fill('page.html', { title: escape(title), top, menu, layout, content: html }));
}

for (const file of files) {
  if (made.has(file)) write(file, made.get(file));
  else {
    mkdirSync(dirname(join(out, file)), { recursive: true });
    copyFileSync(join(root, file), join(out, file));
  }
}

// A script and not JSON: pages opened from a folder may not fetch.
write('search-index.js', `window.searchIndex = ${JSON.stringify([...pages].flatMap(entriesOf))};\n`);
for (const name of ['page.css', 'page.js', 'search.js']) copyFileSync(join(here, name), join(out, name));
console.log(`${pages.size} pages in ${relative(process.cwd(), out) || '.'}`);
