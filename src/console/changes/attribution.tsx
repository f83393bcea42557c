import { byline } from '../../base/documents/provenance.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { quoted } from '../text/words.js';
import { Commit } from '../ui/commit.js';

export function authorOf(entry: ChangeEntry): string {
  return byline(entry) || (entry.automatic ? 'Automatic' : 'Anonymous');
}

/** Says who made a change, and why. */
export function Attribution({ of }: { of: ChangeEntry }) {
  return (
    <p class="quiet">
      {byline(of) && 'By '}
      {authorOf(of)}
      <Commit of={of} />
      {of.subject && ` (“${of.subject}”${of.commitAuthor ? ` by ${of.commitAuthor}` : ''})`}
      {of.reason !== of.subject && quoted(of.reason)}
      {of.override && `, as an override${quoted(of.override)}`}
    </p>
  );
}
