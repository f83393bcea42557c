import { useState } from 'preact/hooks';
import type { SchemaSummary } from '../../wire/http/config-rules.js';
import { covers, useSession } from '../data/session.js';
import { nameProblem, parseName, schemaHref } from '../documents/names.js';
import { NamespaceHead } from '../documents/namespace-tabs.js';
import { navigate } from '../frame/router.js';
import { number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Dialog } from '../ui/dialog.js';
import { Empty } from '../ui/empty.js';
import { Name } from '../ui/name.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { TextField } from '../ui/text-field.js';
import { useSchemas } from './use-rules.js';

const columns: Column<SchemaSummary>[] = [
  {
    title: 'Applies to',
    names: true,
    cellClass: 'breaks',
    cell: (schema) => (
      <a href={schemaHref(schema)}>
        <Name namespace={schema.namespace} name={schema.pattern} />
      </a>
    ),
  },
  { title: 'Revision', class: 'num', cell: ({ revision }) => number(revision) },
];

export function Schemas({ namespace }: { namespace: string }) {
  const schemas = useSchemas(namespace);
  const [naming, setNaming] = useState(false);
  const { writeDocuments } = useSession().may;
  const mayWrite =
    covers(writeDocuments, namespace, '') || writeDocuments.some((each) => each.startsWith(`${namespace}/`));
  const empty = (
    <Empty
      icon="yes"
      title="No schemas yet"
      command={quorate('config', 'schema', 'put', `${namespace}/examples/*`, '-')}
      input='{"required":["port"]}'
    >
      A JSON Schema applies to one document or to a prefix. This one requires a port in each document under examples/.
    </Empty>
  );
  return (
    <>
      <NamespaceHead
        namespace={namespace}
        actions={mayWrite && <Button onClick={() => setNaming(true)}>New schema</Button>}
      >
        The cluster rejects documents that violate their schemas.
      </NamespaceHead>
      <ReadFailure what="the schemas" of={schemas} />
      {(schemas.data || !schemas.error) && (
        <Table label="Schemas" columns={columns} rows={schemas.data} keyOf={({ pattern }) => pattern} empty={empty} />
      )}
      {naming && <NewSchema namespace={namespace} onClose={() => setNaming(false)} />}
    </>
  );
}

function NewSchema({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const [typed, setTyped] = useState(`${namespace}/`);
  const [tried, setTried] = useState(false);
  const name = parseName(typed.trim());
  const problem = nameProblem({ ...name, key: name.key.replace(/\*$/, 'any') });
  const open = () => (problem ? setTried(true) : navigate(schemaHref({ ...name, pattern: name.key })));
  const actions = (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button kind="main" submit>
        Open editor
      </Button>
    </>
  );
  return (
    <Dialog title="New schema" onClose={onClose} onSubmit={open} actions={actions}>
      <TextField
        label="Applies to"
        value={typed}
        onChange={setTyped}
        problem={tried ? problem : undefined}
        hint={`A document name, or a prefix followed by *: ${namespace}/web/*`}
      />
    </Dialog>
  );
}
