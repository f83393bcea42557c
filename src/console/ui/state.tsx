import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.js';

/** `bad`: something fails. `warn`: it works, and somebody should look. `rest`: somebody wanted it so. */
export type Tone = 'ok' | 'bad' | 'warn' | 'rest';

/** A shape and a word, then a colour. */
export function State({ tone, icon, children }: { tone: Tone; icon?: IconName; children: ComponentChildren }) {
  return (
    <span class={`state is-${tone}`}>
      <Icon name={icon ?? (tone === 'rest' ? 'out' : tone)} />
      {children}
    </span>
  );
}
