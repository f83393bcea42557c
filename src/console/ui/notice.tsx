import type { ComponentChildren } from 'preact';
import type { ApiError } from '../data/api.js';
import type { Write } from '../data/use-write.js';
import { sentence } from '../text/words.js';
import { Button } from './button.js';
import { Icon } from './icon.js';
import { LoginLink } from './login-link.js';

interface Props {
  readonly tone?: 'calm' | 'warn' | 'bad';
  readonly title?: ComponentChildren;
  /** As in docs/reference/errors.md. */
  readonly reason?: string | undefined;
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** What happened, whether anything changed, and what to do. */
export function Notice({ tone = 'calm', title, reason, actions, children }: Props) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Icon name={tone === 'calm' ? 'lease' : tone} />
      <div>
        {title && <h2>{title}</h2>}
        {children && <p>{children}</p>}
        {reason && (
          <p>
            <span class="reason">{reason}</span>
          </p>
        )}
        {actions && <div class="actions">{actions}</div>}
      </div>
    </div>
  );
}

/** @param props.what such as "the services" */
export function ReadFailure({ what, of }: { what: string; of: { error: ApiError | undefined; reload(): void } }) {
  const { error } = of;
  if (!error) return null;
  const denied = error.status === 401 || error.status === 403;
  return (
    <Notice
      tone={denied ? 'calm' : 'bad'}
      title={denied ? `You may not see ${what}` : `Cannot read ${what}`}
      reason={error.reason}
      actions={error.status === 401 ? <LoginLink /> : error.mayPass && <Button onClick={of.reload}>Ask again</Button>}
    >
      {sentence(error.message)}
    </Notice>
  );
}

/** @param props.whether ends "It is not known yet if …": "version 13 was published" */
export function WriteFailure({ whether, of }: { whether: string; of: Write }) {
  const { error } = of;
  if (!error) return null;
  if (!error.outcomeUnknown)
    return (
      <Notice tone="bad" title={error.progress ?? 'Nothing was changed'} reason={error.reason}>
        {sentence(error.message)}
      </Notice>
    );
  // The member's own sentence may say "not applied", which holds only for this one try.
  const cause =
    error.reason === 'NO_QUORUM' ? 'No majority of the members confirmed it in time.' : sentence(error.message);
  const actions = (
    <>
      <Button writes busy={of.busy && 'Asking…'} onClick={of.again}>
        Ask again
      </Button>
      <a class="button" href="/members">
        Look at the members
      </a>
    </>
  );
  return (
    <Notice tone="bad" title={`It is not known yet if ${whether}`} reason={error.reason} actions={actions}>
      {cause} Ask again: this sends the same request, and it counts once.
    </Notice>
  );
}
