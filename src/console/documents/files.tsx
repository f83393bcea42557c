/** Downloads and uploads documents, byte for byte. */
import { useRef } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import { number, size } from '../text/words.js';
import { Button } from '../ui/button.js';
import { type Content, contentOf } from './content.js';

/** How long to keep the object URL so that the browser can start the download. */
const keepMs = 60_000;

export function download(name: string, { bytes }: Content): void {
  // Use a generic type. With its own type, a document could be rendered as a page of this origin.
  const href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), keepMs);
}

/** Returns an error message if the size exceeds the document limit. */
export function sizeProblem(what: string, bytes: number): string | undefined {
  if (bytes <= limits.configValueBytes) return undefined;
  return `${what} has ${number(bytes)} bytes; the limit for a document is ${size(limits.configValueBytes)}`;
}

export function LoadFile(props: {
  onLoad: (content: Content) => void;
  onProblem: (problem: string) => void;
  check?: typeof sizeProblem;
  disabled?: string | undefined;
}) {
  const input = useRef<HTMLInputElement>(null);
  const load = ({ currentTarget: chooser }: { currentTarget: HTMLInputElement }) => {
    const [file] = chooser.files ?? [];
    // Reset the input so that the same file can be selected again.
    chooser.value = '';
    if (!file) return;
    const problem = (props.check ?? sizeProblem)(file.name, file.size);
    if (problem) props.onProblem(problem);
    else
      file.arrayBuffer().then(
        (buffer) => props.onLoad(contentOf(new Uint8Array(buffer))),
        () => props.onProblem(`${file.name} cannot be read`),
      );
  };
  return (
    <>
      <input ref={input} type="file" hidden onChange={load} />
      <Button kind="bare" disabled={props.disabled} onClick={() => input.current?.click()}>
        Load from file
      </Button>
    </>
  );
}
