import type { ComponentProps } from 'preact';
import { limits } from '../../base/limits.js';
import { TextField } from '../ui/text-field.js';

export function Comment(
  props: Pick<ComponentProps<typeof TextField>, 'value' | 'onChange' | 'placeholder' | 'inputRef'>,
) {
  return (
    <TextField
      {...props}
      label="Comment"
      hint="The reason for the change. Shown in the history."
      maxLength={limits.commentLength}
    />
  );
}
