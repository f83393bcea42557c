import { useState } from 'preact/hooks';
import type { Source } from '../../wire/http/config-rules.js';
import type { DocumentSummary } from '../../wire/http/documents.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { api } from '../data/api.js';
import { type Live, useLive } from '../data/use-live.js';
import { ContentBox } from '../documents/content-box.js';
import { DocumentLink } from '../documents/document-link.js';
import { type DocumentName, fullName, parseName } from '../documents/names.js';
import { useMayPublish } from '../documents/permissions.js';
import { formatOf } from '../documents/syntax.js';
import { exists, type Versions } from '../documents/versions.js';
import { setQuery } from '../frame/router.js';
import { mergeRuleNames } from '../rules/merge-rules-field.js';
import { Button } from '../ui/button.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { matcher, TextFilter, useParameter } from '../ui/filters.js';
import { Section } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { LayersDialog } from './layers-dialog.js';

const columns: Column<Source['origins'][number]>[] = [
  { title: 'Path', names: true, cellClass: 'mono breaks', cell: ({ path }) => path || '(root)' },
  { title: 'Value', cellClass: 'mono breaks', cell: ({ value }) => value },
  {
    title: 'From',
    cellClass: 'breaks',
    cell: ({ name, version }) => <DocumentLink to={parseName(name)} version={version} />,
  },
];

/** Shows a document's layers, its dependents and the origin of each value. */
export function Layers({
  name,
  versions,
  subscribers,
}: {
  name: DocumentName;
  versions: Versions;
  subscribers: Subscribers | undefined;
}) {
  const { newest } = versions;
  const layers = newest?.layers;
  const [changing, setChanging] = useState<Versions>();
  const mayPublish = useMayPublish(name);
  const source: Live<Source | undefined> = useLive(
    async () =>
      exists(newest) ? api('GET /source/{namespace}/{key...}', { ...name, origins: true, stale: true }) : undefined,
    [newest?.revision],
    (event) =>
      event.name === 'changes' &&
      event.data.documents.some((each) => buildsOn(each, name) !== dependents.includes(fullName(each))),
  );
  const dependents = source.data?.dependents ?? [];
  if (newest?.secret) return <Empty>Secrets cannot have layers or be used as layers.</Empty>;
  return (
    <>
      <ReadFailure what="the origins of the values" of={source} />
      <Section
        title="Layers"
        beside={
          layers && <span class="quiet">Later layers take precedence, and own values take precedence over all.</span>
        }
      >
        {layers ? (
          <ol class="resting">
            {layers.map((layer) => (
              <li key={fullName(layer)}>
                <DocumentLink to={layer} />
                <span class="quiet">version {layer.version}</span>
              </li>
            ))}
          </ol>
        ) : (
          <p class="quiet">
            No layers. With layers, a document inherits their values and contains only its own values.
          </p>
        )}
        {layers && source.data && <p class="quiet">Merge rules: {mergeRuleNames[source.data.merge ?? 'patch']}.</p>}
        {mayPublish && (
          <p class="field">
            <Button writes onClick={() => setChanging(versions)}>
              Edit layers
            </Button>
          </p>
        )}
      </Section>
      {dependents.length > 0 && (
        <Section title="Used as a layer by">
          <ul class="resting">
            {dependents.map((each) => (
              <li key={each}>
                <DocumentLink to={parseName(each)} />
              </li>
            ))}
          </ul>
        </Section>
      )}
      {layers && !source.error && <Origins of={source.data} />}
      {layers && (
        <Section title="Merged result">
          <ContentBox label="Merged content" content={newest.content} format={formatOf(name.key, newest.contentType)} />
        </Section>
      )}
      {changing && (
        <LayersDialog
          name={name}
          versions={changing}
          rules={layers && (source.data?.merge ?? 'patch')}
          subscribers={subscribers}
          onClose={() => setChanging(undefined)}
        />
      )}
    </>
  );
}

function buildsOn({ layers = [] }: DocumentSummary, name: DocumentName): boolean {
  return layers.some((layer) => fullName(layer) === fullName(name));
}

function Origins({ of }: { of: Source | undefined }) {
  const filter = useParameter('path');
  const matches = matcher(filter);
  return (
    <Section title="Value origins">
      <div class="filters">
        <TextFilter name="path" label="Filter values" />
      </div>
      <Table
        label="Origins"
        columns={columns}
        rows={of?.origins.filter(({ path, value, name }) => matches(`${path} ${value} ${name}`.toLowerCase()))}
        keyOf={({ path }) => path}
        asked={filter}
        empty={
          filter ? (
            <NoMatch what="value" onClear={() => setQuery({ path: undefined })} />
          ) : (
            <Empty>The document has no values.</Empty>
          )
        }
      />
    </Section>
  );
}
