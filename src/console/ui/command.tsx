import { useEffect, useRef, useState } from 'preact/hooks';
import { shellWord } from '../../base/text/shell-word.js';
import { useSession } from '../data/session.js';
import { Icon } from './icon.js';

const confirmMs = 1500;

interface Props {
  /** Each word is quoted as one argument. */
  readonly words: readonly string[];
  /** A line to pipe into the command. */
  readonly input?: string | undefined;
  readonly what?: string;
}

/** A copyable shell command. */
export function Command({ words, input, what = 'command' }: Props) {
  const { cliPath } = useSession();
  // `npm start` installs no `quorate` command. The path in the checkout is valid only on the member's host.
  const isLocal = /^(localhost|127[.\d]+|\[::1\])$/.test(location.hostname);
  const launcher = words[0] === 'quorate' && isLocal && cliPath && `node ${shellWord(cliPath)}`;
  const code = useRef<HTMLElement>(null);
  const [copied, setCopied] = useState(false);
  useEffect(() => {
    const timer = copied ? setTimeout(() => setCopied(false), confirmMs) : undefined;
    return () => clearTimeout(timer);
  }, [copied]);
  return (
    <div class="command">
      <code ref={code}>
        {input && `echo ${shellWord(input)} | `}
        {words.map((word, at) => (
          <>
            {at > 0 && ' '}
            {at === 0 && launcher ? <span class="faint">{launcher}</span> : <span>{shellWord(word)}</span>}
          </>
        ))}
      </code>
      <button
        class="button bare icon"
        type="button"
        aria-label={copied ? 'Copied' : `Copy ${what}`}
        onClick={() => code.current && void copy(code.current).then(setCopied)}
      >
        <Icon name={copied ? 'yes' : 'copy'} />
      </button>
    </div>
  );
}

async function copy(element: HTMLElement): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(element.textContent);
    return true;
  } catch {
    // navigator.clipboard is unavailable without TLS. If this fallback also fails, the text stays selected.
    getSelection()?.selectAllChildren(element);
    return document.execCommand('copy');
  }
}

/**
 * Builds a `quorate` command line that targets the cluster that this console shows. It names even a default endpoint,
 * because the shell's context may select another cluster.
 */
export function quorate(...words: string[]): string[] {
  const endpoint =
    location.protocol === 'https:'
      ? `https://${location.hostname}:${location.port || 443}`
      : `${location.hostname}:${location.port || 80}`;
  return ['quorate', ...words, '--endpoints', endpoint];
}
