import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.js';

/** `bad` is a failure, `warn` works but needs attention, and `rest` is an intentional state such as maintenance. */
export type Tone = 'ok' | 'bad' | 'warn' | 'rest';

/** A status label. The icon and text carry the meaning, so that it does not depend on color. */
export function State({ tone, icon, children }: { tone: Tone; icon?: IconName; children: ComponentChildren }) {
  return (
    <span class={`state is-${tone}`}>
      <Icon name={icon ?? (tone === 'rest' ? 'out' : tone)} />
      {children}
    </span>
  );
}
