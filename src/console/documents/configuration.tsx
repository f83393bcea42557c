import { useMemo } from 'preact/hooks';
import { matcher, useParameter } from '../ui/filters.js';
import { DocumentView } from './document.js';
import { useDocuments } from './document-list.js';
import { Documents } from './documents.js';
import { fullName } from './names.js';
import { Tree } from './tree.js';

/** Everything below /config: the tree, and beside it a document or what changed last. */
export function Configuration({ path: [namespace, ...parts] }: { path: readonly string[] }) {
  const name = namespace && parts.length > 0 ? { namespace, key: parts.join('/') } : undefined;
  const only = name ? undefined : namespace;
  const all = useDocuments();
  const filter = useParameter('q');
  const matching = useMemo(() => {
    const matches = matcher(filter);
    return all.data?.filter((each) => (!only || each.namespace === only) && matches(fullName(each).toLowerCase()));
  }, [all.data, filter, only]);
  const asked = `${only} ${filter}`;
  return (
    <div class={name ? 'split leaf' : 'split'}>
      <Tree documents={matching} asked={asked} current={name && fullName(name)} />
      <div>
        {name ? (
          <DocumentView key={fullName(name)} name={name} />
        ) : (
          <Documents all={all} matching={matching} asked={asked} />
        )}
      </div>
    </div>
  );
}
