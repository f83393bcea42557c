import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { ApiError } from '../data/api.js';
import type { Write } from '../data/use-write.js';
import { sentence } from '../text/words.js';
import { Button } from './button.js';
import { Icon, type IconName } from './icon.js';
import { LoginLink } from './login-link.js';

interface Props {
  readonly tone?: 'calm' | 'freeze' | 'warn' | 'bad';
  /** Replaces the tone's icon. */
  readonly icon?: IconName;
  readonly title?: ComponentChildren;
  /** The error reason (see docs/reference/errors.md). */
  readonly reason?: string | undefined;
  /** Scrolls the notice into view. Set it if the notice is the result of something that the user has just done. */
  readonly reveal?: boolean;
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** A message box that should say what happened, whether anything changed, and what to do. */
export function Notice({ tone = 'calm', icon, title, reason, reveal, actions, children }: Props) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (reveal) box.current?.scrollIntoView({ block: 'nearest' });
  }, [reveal]);
  return (
    <div ref={box} class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Icon name={icon ?? (tone === 'calm' ? 'lease' : tone)} />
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

/** @param props.what A noun phrase, such as "the services". */
export function ReadFailure({ what, of }: { what: string; of: { error: ApiError | undefined; reload(): void } }) {
  const { error } = of;
  if (!error) return null;
  const denied = error.status === 401 || error.status === 403;
  return (
    <Notice
      tone={denied ? 'calm' : 'bad'}
      title={denied ? `You do not have access to ${what}` : `Cannot load ${what}`}
      reason={error.reason}
      actions={error.status === 401 ? <LoginLink /> : error.isTransient && <Button onClick={of.reload}>Retry</Button>}
    >
      {sentence(error.message)}
    </Notice>
  );
}

/** @param props.whether Completes "It is unknown whether …", for example with "version 13 was published". */
export function WriteFailure({ whether, of }: { whether: string; of: Write }) {
  const { error } = of;
  if (!error) return null;
  if (!error.outcomeUnknown)
    return (
      <Notice reveal tone="bad" title={error.progress ?? 'Nothing was changed'} reason={error.reason}>
        {sentence(error.message)}
      </Notice>
    );
  // Replace the server's NO_QUORUM message. It may say "not applied", although an earlier attempt may have been
  // applied.
  const cause =
    error.reason === 'NO_QUORUM' ? 'A quorum of members did not confirm the write in time.' : sentence(error.message);
  const actions = (
    <>
      <Button writes busy={of.busy && 'Retrying…'} onClick={of.again}>
        Retry
      </Button>
      <a class="button" href="/members">
        View members
      </a>
    </>
  );
  return (
    <Notice reveal tone="bad" title={`It is unknown whether ${whether}`} reason={error.reason} actions={actions}>
      {of.progress && `${of.progress}. `}
      {cause} Retrying is safe: the request is applied at most once.
    </Notice>
  );
}
