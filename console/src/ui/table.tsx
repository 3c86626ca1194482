import type { ComponentChildren } from 'preact';
import { type Cell, saveCsv } from '../csv';

export interface Column<T> {
  name: string;
  cell: (row: T) => ComponentChildren;
  /** What a file gets; without it the column is left out. */
  plain?: (row: T) => Cell;
  /** There, when it says more than the table. */
  plainName?: string;
  /** Figures stand on the right. */
  isFigure?: boolean;
  /** Left out where there is little room. */
  isExtra?: boolean;
  class?: string;
}

/** A real table, for eyes, keyboards and screen readers. The first link or button of a row is what j and k go to. */
export function Table<T>({ label, columns, rows, rowKey, selected }: { label: string; columns: Column<T>[]; rows: readonly T[]; rowKey: (row: T) => string; selected?: string }) {
  const styles = (column: Column<T>) => [column.isFigure && 'figure', column.isExtra && 'extra', column.class].filter(Boolean).join(' ') || undefined;
  return (
    <div class="table" role="region" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th scope="col" class={styles(column)} key={column.name}>
                {column.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={rowKey(row)} data-row aria-current={selected === rowKey(row) ? 'true' : undefined}>
              {columns.map((column) => (
                <td class={styles(column)} key={column.name}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Saves what a table shows. */
export const SaveRows = <T,>({ file, columns, rows }: { file: string; columns: Column<T>[]; rows: readonly T[] }) => {
  const saved = columns.filter((column) => column.plain);
  return <button
    type="button"
    class="quiet"
    onClick={() =>
      saveCsv(
        file,
        [saved.map((column) => column.plainName ?? column.name), ...rows.map((row) => saved.map((column) => column.plain?.(row)))],
      )}
  >
    Export CSV
  </button>;
};
