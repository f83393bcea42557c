import { Name } from '../ui/name.js';
import { type DocumentName, documentHref } from './names.js';

/** With a version it leads to that one in the history. */
export function DocumentLink({ to, version }: { to: DocumentName; version?: number }) {
  return (
    <a href={documentHref(to, version ? { view: 'history', version } : {})}>
      <Name namespace={to.namespace} name={to.key} />
      {version ? `@${version}` : ''}
    </a>
  );
}
