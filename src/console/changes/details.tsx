import { groupTitle } from '../../base/change-groups.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { differingPart } from '../documents/diff-rows.js';
import { useLocation } from '../frame/router.js';
import { Attribution } from './attribution.js';
import { changeHref, groupHref, subjectLink } from './links.js';
import { lookOf } from './looks.js';
import { LoadedDiff, maxOpenDiffs, TextDiff, VersionDiff } from './version-diff.js';

/** The open part of an entry: who made the change and why, its diff, and links. */
export function Details({ of, note }: { of: ChangeEntry; note?: string | undefined }) {
  const { fields, schema, groupSize = 1 } = of;
  const { path } = useLocation();
  const subject = subjectLink(of);
  return (
    <div class="change-details">
      <Attribution of={of} />
      {fields.length > 0 && <Fields of={of} />}
      {schema && <TextDiff {...schema} />}
      <Documents of={of} />
      <div class="change-links">
        {subject && subject.href !== path && <a href={subject.href}>View {subject.noun}</a>}
        {changeHref(of) !== path && <a href={changeHref(of)}>Change #{of.id}</a>}
        {groupSize > 1 && <a href={groupHref(of)}>{groupTitle(1, groupSize)}</a>}
        {note && <span class="faint">{note}</span>}
      </div>
    </div>
  );
}

function Documents({ of: { namespace, documents } }: { of: ChangeEntry }) {
  return documents.map(({ key, version, previousVersion, deleted, secret }) => {
    const versions = { name: { namespace, key }, from: previousVersion, to: deleted ? 0 : version };
    if (secret)
      return (
        <p key={key} class="hint">
          No diff: {key} is a secret.
        </p>
      );
    if (documents.length === 1) return <LoadedDiff key={key} {...versions} />;
    return (
      <VersionDiff key={key} label={`Diff of ${key}`} startsOpen={documents.length <= maxOpenDiffs} {...versions} />
    );
  });
}

function Fields({ of }: { of: ChangeEntry }) {
  return (
    <dl class={`change-fields ${lookOf(of).tone}`}>
      {of.fields.map(({ name, before, after }) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            {before ? <del>{marked(before, after)}</del> : <span>not set</span>}{' '}
            <span>→ {after ? <ins>{marked(after, before)}</ins> : 'not set'}</span>
          </dd>
        </div>
      ))}
    </dl>
  );
}

function marked(value: string, counterpart: string) {
  const [head, differing, tail] = differingPart(value, counterpart);
  return (
    <>
      {head}
      {differing && <mark>{differing}</mark>}
      {tail}
    </>
  );
}
