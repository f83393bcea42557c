import type { ComponentProps } from 'preact';
import { limits } from '../../base/limits.js';
import { TextField } from '../ui/text-field.js';

export function Comment(props: Pick<ComponentProps<typeof TextField>, 'value' | 'onChange'>) {
  return (
    <TextField {...props} label="Comment" hint="Why, for whoever reads the history." maxLength={limits.commentLength} />
  );
}
