// CI shows only the last 15 lines of a log, and the test runner adds lines of its own.
const maxLines = 12;

/** Returns the name, the source line and the first lines of each failure. Failures that do not fit share the last line. */
export function summarize(failures) {
  const linesEach = Math.max(1, Math.floor(maxLines / failures.length));
  const lines = failures.flatMap(({ name, error }) => {
    const [first, ...details] = String(error).split('\n').filter((line) => line.trim()).map((line) => line.slice(0, 200));
    const source = error.stack?.match(/(?<=\/)(?!judge|cluster)[\w-]+\.mjs:\d+/)?.[0];
    return [`FAILED ${name}${source ? ` (${source})` : ''}: ${first}`, ...details.map((line) => `  ${line}`)].slice(0, linesEach);
  });
  if (lines.length <= maxLines) return lines;
  return [...lines.slice(0, maxLines - 1), `FAILED ${failures.slice(maxLines - 1).map(({ name }) => name).join(' | ')}`];
}
