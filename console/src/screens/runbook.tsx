import text from '../../../docs/runbook.md?raw';
import { link } from '../route';
import { Empty } from '../ui/basics';

const parts = new Map(text.split(/^## /m).slice(1).map((part): [string, string[]] => {
  const [name = '', ...lines] = part.split('\n');
  return [name.trim(), lines.join('\n').trim().split(/\n\n+/)];
}));

/** A part of docs/runbook.md, which is in this page, so that it is there when nothing else is. */
export function RunbookScreen({ name }: { name: string }) {
  const part = parts.get(name);
  return (
    <>
      <p class="up"><a href={link(['health'])} data-back>Health</a></p>
      <h1 tabIndex={-1}>{name.replace(/^GoQueue/, '').replace(/(?<=[a-z])(?=[A-Z])/g, ' ')}</h1>
      {part
        ? part.map((block) =>
          (block.startsWith('- ')
            ? <ul key={block}>{block.split(/^- /m).slice(1).map((item) => <li key={item}><Words text={item} /></li>)}</ul>
            : <p key={block}><Words text={block} /></p>))
        : <Empty title="The runbook has no section with this name." />}
    </>
  );
}

/** Commands as such. Links lead to other parts; those to other documents name the page of the manual. */
const Words = ({ text }: { text: string }) => (
  <>
    {text.split(/(`[^`]+`|\[[^\]]+\]\([^)]+\))/).map((word, i) => {
      const [, said, target] = /^\[([^\]]+)\]\(([^)]+)\)$/.exec(word) ?? [];
      const other = [...parts.keys()].find((name) => target === `#${name.toLowerCase()}`);
      return word.startsWith('`') ? <code key={i}>{word.slice(1, -1)}</code> : said === undefined ? word : other ? <a href={link(['runbook', other])} key={i}>{said}</a> : `${said} (docs/${target?.split('#')[0] || 'runbook.md'})`;
    })}
  </>
);
