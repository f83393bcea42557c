import { byline } from '../../base/documents/provenance.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { quoted } from '../text/words.js';
import { Commit } from '../ui/commit.js';
import { changeHref } from './links.js';

/** Summarizes an entry, and links to its diff and undo button. */
export function Brief({ of, note }: { of: ChangeEntry; note?: string | false }) {
  return (
    <div>
      <a href={changeHref(of)}>{of.summary}</a>
      {note && <span class="faint"> ({note})</span>}
      {Boolean(of.undoneBy) && <span class="faint"> (undone)</span>}
      <Attribution of={of} />
    </div>
  );
}

/** Says who made a change, and why. */
export function Attribution({ of }: { of: ChangeEntry }) {
  const author = byline(of);
  return (
    <p class="quiet">
      {author ? `By ${author}` : of.automatic ? 'Automatic' : 'Anonymous'}
      <Commit of={of} />
      {of.subject && ` (“${of.subject}”${of.commitAuthor ? ` by ${of.commitAuthor}` : ''})`}
      {of.reason !== of.subject && quoted(of.reason)}
      {of.override && `, as an override${quoted(of.override)}`}
    </p>
  );
}
