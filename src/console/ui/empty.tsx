import type { ComponentChildren } from 'preact';
import { Button } from './button.js';
import { Command } from './command.js';

/** One sentence, and the command that fills it. */
export function Empty({ command, children }: { command?: readonly string[] | undefined; children: ComponentChildren }) {
  return (
    <div class="empty">
      <p>{children}</p>
      {command && <Command words={command} />}
    </div>
  );
}

/** @param props.what such as "instance" */
export function NoMatch({ what, onClear }: { what: string; onClear: () => void }) {
  return (
    <div class="empty actions">
      <p>No {what} matches</p>
      <Button onClick={onClear}>Clear the filter</Button>
    </div>
  );
}
