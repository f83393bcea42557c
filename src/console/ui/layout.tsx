import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { usePlace } from '../frame/router.js';
import { number } from '../text/words.js';

export function useTitle(title: string): void {
  const { cluster } = useSession();
  useLayoutEffect(() => {
    document.title = `${title} · ${cluster}`;
  }, [title, cluster]);
}

interface HeadProps {
  /** Of the window. */
  readonly title: string;
  /** A sentence that answers the view's question; by default the title. */
  readonly heading?: ComponentChildren;
  readonly crumbs?: readonly (readonly [text: string, href: string])[];
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** The beginning of every view, with its one h1. */
export function Head({ title, heading = title, crumbs, actions, children }: HeadProps) {
  useTitle(title);
  return (
    <div class="head">
      <div>
        {crumbs && (
          <nav class="crumbs" aria-label="Where you are">
            {crumbs.map(([text, to], at) => (
              <>
                {at > 0 && ' / '}
                <a href={to}>{text}</a>
              </>
            ))}
          </nav>
        )}
        <h1>{heading}</h1>
        {children && <p>{children}</p>}
      </div>
      {actions && <div class="actions">{actions}</div>}
    </div>
  );
}

export function Section(props: {
  title: string;
  beside?: ComponentChildren;
  class?: string;
  children: ComponentChildren;
}) {
  const id = useId();
  return (
    <section aria-labelledby={id} class={props.class}>
      <div class="title">
        <h2 id={id}>{props.title}</h2>
        {props.beside}
      </div>
      {props.children}
    </section>
  );
}

export interface Choice {
  /** In the query; empty for the default. */
  readonly value: string;
  readonly text: string;
  readonly count?: number | undefined;
}

/** Links to `?view=`. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Choice[] }) {
  const { path, query } = usePlace();
  const current = tabs.find((tab) => tab.value === query.get('view')) ?? tabs[0];
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <a
          key={tab.value}
          href={tab.value ? `${path}?view=${tab.value}` : path}
          aria-current={tab === current ? 'page' : undefined}
        >
          {tab.text} {tab.count !== undefined && <span>{number(tab.count)}</span>}
        </a>
      ))}
    </nav>
  );
}

/** One of `<ol class="steps">`. */
export function Step({ title, children }: { title: ComponentChildren; children: ComponentChildren }) {
  return (
    <li>
      <div>
        <h3>{title}</h3>
        {children}
      </div>
    </li>
  );
}

/** One of `<dl class="facts">`; nothing if there is nothing to say. */
export function Fact({ name, mono, children }: { name: string; mono?: boolean; children: ComponentChildren }) {
  return children ? (
    <>
      <dt>{name}</dt>
      <dd class={mono ? 'mono' : undefined}>{children}</dd>
    </>
  ) : null;
}
