import { useMemo } from 'preact/hooks';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { Compare } from '../compare/compare.js';
import { useLocation } from '../frame/router.js';
import { ProposalView } from '../proposals/proposal.js';
import { Proposals } from '../proposals/proposals.js';
import { ReleaseView } from '../releases/release.js';
import { Releases } from '../releases/releases.js';
import { NamespaceRules } from '../rules/namespace-rules.js';
import { SchemaView } from '../rules/schema.js';
import { Schemas } from '../rules/schemas.js';
import { ContentSearch } from '../search/content-search.js';
import { MasterKeys } from '../secrets/master-keys.js';
import { matcher, useParameter } from '../ui/filters.js';
import { DocumentView } from './document.js';
import { useDocuments } from './document-list.js';
import { Documents } from './documents.js';
import { DraftsView } from './drafts-view.js';
import { fullName } from './names.js';
import { Tree } from './tree.js';

/** The /config area: the document tree, next to a document, a namespace tab or the recent changes. */
export function Configuration({ path: [namespace, ...parts] }: { path: readonly string[] }) {
  const name = namespace && parts.length > 0 ? { namespace, key: parts.join('/') } : undefined;
  const only = name ? undefined : namespace;
  const all = useDocuments();
  const filter = useParameter('q');
  const matching = useMemo(() => {
    const matches = matcher(filter);
    return all.data?.filter((each) => (!only || each.namespace === only) && matches(fullName(each).toLowerCase()));
  }, [all.data, filter, only]);
  const { query } = useLocation();
  const leaf = name ? <DocumentView name={name} /> : viewOf(namespace, query, all.data);
  // A release's plots need the whole width.
  const hasTree = all.data?.length !== 0 && leaf?.type !== ReleaseView;
  const asked = `${only} ${filter}`;
  return (
    <div class={hasTree ? `split ${leaf ? 'leaf' : ''}` : undefined}>
      {hasTree && <Tree documents={matching} asked={asked} current={name && fullName(name)} />}
      <div key={name ? fullName(name) : namespace}>
        {leaf ?? <Documents namespace={namespace} all={all} matching={matching} asked={asked} />}
      </div>
    </div>
  );
}

function viewOf(
  namespace: string | undefined,
  query: URLSearchParams,
  documents: readonly DocumentSummary[] | undefined,
) {
  const [view, id, pattern] = ['view', 'id', 'pattern'].map((name) => query.get(name));
  const namespaces = () => [...new Set(documents?.map((each) => each.namespace))].sort();
  if (!namespace && view === 'search') return <ContentSearch namespaces={namespaces()} />;
  if (!namespace) return view === 'secrets' ? <MasterKeys /> : undefined;
  if (view === 'drafts') return <DraftsView namespace={namespace} documents={documents} />;
  if (view === 'releases')
    return id ? <ReleaseView key={id} namespace={namespace} id={id} /> : <Releases namespace={namespace} />;
  if (view === 'proposals')
    return id ? <ProposalView key={id} namespace={namespace} id={id} /> : <Proposals namespace={namespace} />;
  if (view === 'compare') return <Compare namespace={namespace} namespaces={namespaces()} />;
  if (view === 'schemas')
    return pattern ? (
      <SchemaView key={pattern} namespace={namespace} pattern={pattern} />
    ) : (
      <Schemas namespace={namespace} />
    );
  return view === 'settings' ? <NamespaceRules namespace={namespace} /> : undefined;
}
