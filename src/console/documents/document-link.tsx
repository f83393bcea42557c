import { Name } from '../ui/name.js';
import { type DocumentName, documentHref } from './names.js';

/** Links to a document, or to one version in its history. */
export function DocumentLink({ to, version }: { to: DocumentName; version?: number }) {
  return (
    <a href={documentHref(to, version ? { view: 'history', version } : {})}>
      <Name namespace={to.namespace} name={to.key} />
      {version ? `@${version}` : ''}
    </a>
  );
}
