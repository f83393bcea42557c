import { useEffect, useRef } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import type { FoundDocument } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { usePages } from '../data/pages.js';
import { useDebounced } from '../data/use-debounced.js';
import { documentHref, fullName } from '../documents/names.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { setQuery } from '../frame/router.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { SelectFilter, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Name } from '../ui/name.js';
import { Notice, ReadFailure } from '../ui/notice.js';

const pauseMs = 300;
const documentsPerPage = 50;

/** Searches the values of documents. */
export function ContentSearch({ namespaces }: { namespaces: readonly string[] }) {
  const q = useDebounced(useParameter('text'), pauseMs);
  const namespace = useParameter('namespace') || undefined;
  const caseSensitive = useParameter('case') !== '';
  const filters = useRef<HTMLDivElement>(null);
  useEffect(() => filters.current?.querySelector('input')?.focus(), []);
  return (
    <>
      <Head title="Search contents" crumbs={namespaceCrumbs()}>
        Finds text in the stable version of every document that you may read. Secrets are never searched.
      </Head>
      <div class="filters content-search" ref={filters}>
        <TextFilter name="text" label="Text to find" />
        <SelectFilter name="namespace" label="Namespace" all="All namespaces" values={namespaces} />
        <Checkbox checked={caseSensitive} onChange={(on) => setQuery({ case: on ? 'sensitive' : '' })}>
          Match case
        </Checkbox>
      </div>
      {q.length > limits.searchTextLength ? (
        <Notice tone="warn">The text can have at most {limits.searchTextLength} characters.</Notice>
      ) : (
        q !== '' && <Results {...{ q, namespace, caseSensitive }} />
      )}
    </>
  );
}

function Results(query: { q: string; namespace: string | undefined; caseSensitive: boolean }) {
  const live = usePages(
    (pageToken) => api('GET /search/contents', { ...query, pageToken, limit: documentsPerPage, stale: true }),
    [query.q, query.namespace, query.caseSensitive],
    () => false,
  );
  const pages = live.data ?? [];
  const documents = pages.flatMap((page) => page.documents);
  const total = (field: 'searched' | 'skipped') => pages.reduce((sum, page) => sum + page[field], 0);
  const skipped = total('skipped');
  return (
    <>
      <p class="lead" role="status">
        {live.data && `Found in ${documents.length} of ${count(total('searched'), 'document')}`}
        {live.data && (live.more ? ' so far. The search is not complete.' : '.')}
        {skipped > 0 && ` Skipped ${count(skipped, 'secret or binary document')}.`}
        {live.data && ' The values of raw keys are not searched.'}
      </p>
      {!live.data && !live.error && <Loading what="the results" />}
      {documents.map((each) => (
        <Matches key={fullName(each)} of={each} />
      ))}
      <ReadFailure what="the results" of={live} />
      {live.more && (
        <p class="field">
          <Button onClick={live.more}>Continue search</Button>
        </p>
      )}
    </>
  );
}

function Matches({ of }: { of: FoundDocument }) {
  const { namespace, key, version, layered, lines, moreLines } = of;
  // The editor shows only the own values of a layered document, so the line numbers do not apply there.
  const to = documentHref(of, layered ? { view: 'layers' } : { line: lines[0]?.line });
  return (
    <div class="compared">
      <div class="title">
        <h2 class="breaks">
          <a href={to}>
            <Name namespace={namespace} name={key} />
          </a>
        </h2>
        <span class="quiet">
          Version {version}
          {layered && ', merged with its layers'}
        </span>
      </div>
      <div class="diff">
        <table role="presentation">
          <tbody>
            {lines.map(({ line, before, match, after }) => (
              <tr key={line} class="same">
                <td class="no">{line}</td>
                <td>
                  {before}
                  <mark>{match}</mark>
                  {after}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {moreLines && <p class="hint">More lines match.</p>}
    </div>
  );
}
