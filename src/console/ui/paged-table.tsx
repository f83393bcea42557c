import type { ComponentChildren } from 'preact';
import type { Live } from '../data/use-live.js';
import { Button } from './button.js';
import { ReadFailure } from './notice.js';
import { Table } from './table.js';
import type { Column } from './table-head.js';

/** A table of rows with IDs, newest first, with a button that loads older rows. */
export function PagedTable<Row extends { readonly id: number }>({
  of,
  ...table
}: {
  label: string;
  columns: readonly Column<Row>[];
  of: Live<readonly { readonly rows: readonly Row[] }[]> & { more: (() => void) | undefined };
  empty: ComponentChildren;
}) {
  return (
    <>
      <ReadFailure what={`the ${table.label.toLowerCase()}`} of={of} />
      {(of.data || !of.error) && (
        <Table
          {...table}
          rows={of.data?.flatMap(({ rows }) => rows)}
          keyOf={({ id }) => String(id)}
          pages={of.data?.length}
        />
      )}
      {of.more && (
        <Button kind="bare" onClick={of.more}>
          Show older
        </Button>
      )}
    </>
  );
}
