import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';

export function NoReleases({ title, namespace }: { title: string; namespace: string }) {
  return (
    <Empty title={title} command={quorate('config', 'release', `${namespace}/example`, 'hello')}>
      Start one when you review an edit, or with the CLI. It waits for consumers of the document, and rolls back if they
      fail.
    </Empty>
  );
}
