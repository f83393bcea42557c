/**
 * The request bodies that chat tools accept. They share no escape syntax, and Mattermost expands Slack's `<!channel>`
 * even in code. So quoted text goes into a code span, and loses every character sequence that one of them acts on.
 */
import { controlCharacters } from '../../base/control-characters.js';
import type { WebhookFormat } from '../../base/webhooks.js';
import type { Span } from './summary.js';

/** In UTF-16 units. With at most six quoted spans, a message stays below Discord's limit of 2,000 characters. */
const maxQuotedLength = 280;
const zeroWidthSpace = '\u200b';
const lookalikes: Readonly<Record<string, string>> = { '`': "'", '<': '‹', '>': '›' };
/**
 * A mention, the colon of a URL, a date function of Adaptive Cards, or a dot in what may be a host name. Extensions that
 * are not top-level domains are exempt, so that most document names can be copied.
 */
const triggers =
  /@|:(?=[^\s\d])|\{(?=\{)|(?<=\S)[.。．｡](?=\p{L})(?!(?:json|ya?ml|toml|xml|properties|txt|conf|cfg|ini|env)(?![\p{L}\p{N}-]))|(?<=\d\.\d+\.\d+)\.(?=\d)/giu;
/** Discord's SUPPRESS_EMBEDS. */
const noLinkPreviews = 1 << 2;

export function chatBody(format: Exclude<WebhookFormat, 'json'>, spans: readonly Span[]): object {
  if (format === 'teams') return adaptiveCard(spans);
  const text = spans.map((span) => (typeof span === 'string' ? span : `\`${inert(span.quoted)}\``)).join('');
  // Google Chat rejects unknown fields, so `text` has no others.
  return format === 'text' ? { text } : { content: text, allowed_mentions: { parse: [] }, flags: noLinkPreviews };
}

/** Teams' workflows accept only Adaptive Cards. Unlike a TextBlock, a TextRun is not parsed as Markdown. */
function adaptiveCard(spans: readonly Span[]): object {
  const inlines = spans
    .filter((span) => span !== '')
    .map((span) =>
      typeof span === 'string'
        ? { type: 'TextRun', text: span }
        : { type: 'TextRun', text: inert(span.quoted), fontType: 'Monospace' },
    );
  const content = { type: 'AdaptiveCard', version: '1.2', body: [{ type: 'RichTextBlock', inlines }] };
  return { type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] };
}

function inert(text: string): string {
  const safe = text
    .replace(controlCharacters, ' ')
    .trim()
    .replace(/[`<>]/g, (character) => lookalikes[character] ?? '')
    .replace(triggers, `$&${zeroWidthSpace}`);
  if (safe.length > maxQuotedLength) return `${safe.slice(0, maxQuotedLength).replace(/\p{Surrogate}$/u, '')}…`;
  // An empty span would not be closed, and a trailing backslash could escape the closing backtick.
  return safe === '' || safe.endsWith('\\') ? safe + zeroWidthSpace : safe;
}
