import type { ComponentChildren } from 'preact';
import { groupTitle } from '../../base/change-groups.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { State } from '../ui/state.js';
import { Time } from '../ui/time.js';
import { Attribution } from './brief.js';
import { changeHref, groupHref, subjectHref } from './links.js';
import { SchemaDiff, VersionDiff } from './version-diff.js';

/** A release can have many documents, and each open diff takes two requests. */
export const maxOpenDiffs = 3;

const attribution = ['author', 'user', 'reason', 'commit', 'override'] as const;

interface Props {
  readonly of: ChangeEntry;
  readonly class?: string | undefined;
  readonly showsDiffs?: boolean;
  /** The entry whose author and reason the surrounding group shows. */
  readonly heading?: ChangeEntry;
  /** The entry's actions. */
  readonly children: ComponentChildren;
}

/** An item in `<ol class="timeline">`: what changed, who changed it, when and why. */
export function Entry({ of, showsDiffs = false, heading, children, ...item }: Props) {
  const { namespace, documents, fields, schema, groupSize = 1 } = of;
  const repeatsHeading = attribution.every((field) => heading?.[field] === of[field]);
  return (
    <li {...item}>
      <a class="when" href={changeHref(of)}>
        {!heading && <Time at={of.atMs} as="clock" />} <span>#{of.id}</span>
      </a>
      <div class="what">
        <a class="subject" href={subjectHref(of)}>
          {of.action === 'down' ? <State tone="bad">{of.summary}</State> : of.summary}
        </a>{' '}
        <span class="reason">{of.kind}</span>
        {!repeatsHeading && <Attribution of={of} />}
        {!heading && groupSize > 1 && (
          <a class="small" href={groupHref(of)}>
            {groupTitle(1, groupSize)}
          </a>
        )}
      </div>
      <div class="actions">{children}</div>
      <div class="detail">
        {fields.length > 0 && <Fields of={fields} />}
        {schema && <SchemaDiff {...schema} startsOpen={showsDiffs} />}
        {documents.map(({ key, version, previousVersion, deleted, secret }) =>
          secret ? (
            <p key={key} class="hint">
              No diff: {key} is a secret.
            </p>
          ) : (
            <VersionDiff
              key={key}
              label={documents.length > 1 ? `Diff of ${key}` : 'Diff'}
              startsOpen={showsDiffs && documents.length <= maxOpenDiffs}
              name={{ namespace, key }}
              from={previousVersion}
              to={deleted ? 0 : version}
            />
          ),
        )}
      </div>
    </li>
  );
}

/** The neighboring entries of one publication, push or run of `apply`, as one item. */
export function Group({
  of,
  classOf,
  actionsOf,
}: {
  of: readonly [ChangeEntry, ...ChangeEntry[]];
  classOf: (entry: ChangeEntry) => string | undefined;
  actionsOf: (entry: ChangeEntry) => ComponentChildren;
}) {
  const [first] = of;
  if (of.length === 1)
    return (
      <Entry of={first} class={classOf(first)}>
        {actionsOf(first)}
      </Entry>
    );
  const title = groupTitle(of.length, first.groupSize);
  return (
    <li>
      <p class="when">
        <Time at={first.atMs} as="clock" />
      </p>
      <div class="what">
        <a class="subject" href={groupHref(first)}>
          {title}
        </a>
        <Attribution of={first} />
      </div>
      <ol class="timeline detail" aria-label={title}>
        {of.map((entry) => (
          <Entry key={entry.id} of={entry} class={classOf(entry)} heading={first}>
            {actionsOf(entry)}
          </Entry>
        ))}
      </ol>
    </li>
  );
}

function Fields({ of }: { of: ChangeEntry['fields'] }) {
  return (
    <dl class="changed">
      {of.map(({ name, before, after }) => (
        <div key={name}>
          <dt>{name}:</dt>{' '}
          <dd>
            {before ? <del>{before}</del> : 'not set'} → {after ? <ins>{after}</ins> : 'not set'}
          </dd>
        </div>
      ))}
    </dl>
  );
}
