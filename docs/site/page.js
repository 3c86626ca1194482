'use strict';
// Opens the menu on wide screens, and loads the search index on the first keystroke. `#search=words` in the URL also starts a search.
const top_ = document.currentScript.dataset.top;
const input = document.getElementById('search');
const found = document.getElementById('found');
const menu = document.querySelector('.menu');
menu.open = matchMedia('(min-width: 60rem)').matches;
if (menu.open) menu.scrollTop = (menu.querySelector('[aria-current]')?.offsetTop ?? 0) - menu.clientHeight / 2;

let index;
function load() {
  index ??= new Promise((resolve, reject) => {
    const script = document.createElement('script');
    script.src = `${top_}/search-index.js`;
    script.onload = () => resolve(createSearch(window.searchIndex));
    script.onerror = reject;
    document.head.append(script);
  });
  return index;
}

function show(hits, words) {
  found.replaceChildren(...hits.map(({ page, id, title, heading, text, section }) => {
    const entry = document.createElement('p');
    const link = document.createElement('a');
    link.href = `${top_}/${page}#${id}`;
    link.textContent = title === heading ? title : `${title}: ${heading}`;
    const label = document.createElement('span');
    label.textContent = section;
    const at = Math.max(0, text.toLowerCase().indexOf(words[0]) - 60);
    const excerpt = document.createElement('small');
    excerpt.textContent = (at ? '… ' : '') + text.slice(at, at + 200);
    entry.append(link, label, excerpt);
    return entry;
  }));
  if (!hits.length) found.textContent = 'No page contains all of these words.';
  found.hidden = false;
}

async function look() {
  const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) { found.hidden = true; return; }
  const search = await load();
  if (input.value.toLowerCase().split(/\s+/).filter(Boolean).join() === words.join()) show(search(input.value), words);
}

input.addEventListener('input', look);
found.addEventListener('click', (event) => { if (event.target.closest('a')) found.hidden = true; });
document.addEventListener('click', (event) => { if (!event.target.closest('#found, #search')) found.hidden = true; });
document.addEventListener('keydown', (event) => {
  if (event.key === '/' && document.activeElement !== input) { event.preventDefault(); input.focus(); }
  if (event.key === 'Enter' && event.target === input && !found.hidden) found.querySelector('a')?.click();
  if (event.key === 'Escape') { input.value = ''; found.hidden = true; }
});
if (location.hash.startsWith('#search=')) { input.value = decodeURIComponent(location.hash.slice(8)); look(); }
