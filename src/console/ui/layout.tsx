import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect } from 'preact/hooks';
import { useSession } from '../data/session.js';
import { useLocation } from '../frame/router.js';
import { number } from '../text/words.js';
import { focusView, isFocusAtStart } from './focus.js';

export function useTitle(title: string): void {
  const { cluster } = useSession();
  useLayoutEffect(() => {
    document.title = `${title} · ${cluster}`;
  }, [title, cluster]);
}

interface HeadProps {
  /** The browser window's title. */
  readonly title: string;
  /** The page heading, usually a one-line status. Defaults to the title. */
  readonly heading?: ComponentChildren;
  readonly crumbs?: readonly (readonly [text: string, href: string])[];
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** The header of every view, which contains its only h1. */
export function Head({ title, heading = title, crumbs, actions, children }: HeadProps) {
  useTitle(title);
  // A view that has to load first gets its heading after the navigation.
  useLayoutEffect(() => {
    if (isFocusAtStart()) focusView();
  }, []);
  return (
    <div class="head">
      <div>
        {crumbs && (
          <nav class="crumbs" aria-label="Breadcrumb">
            {crumbs.map(([text, to], at) => (
              <>
                {at > 0 && ' / '}
                <a href={to}>{text}</a>
              </>
            ))}
          </nav>
        )}
        <h1 tabIndex={-1}>{heading}</h1>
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
  /** The query parameter's value. Empty for the default choice. */
  readonly value: string;
  readonly text: string;
  readonly count?: number | undefined;
}

/** Tabs that link to `?view=`. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Choice[] }) {
  const { path, query } = useLocation();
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

/** An item in `<ol class="steps">`. */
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

/** An entry in `<dl class="facts">`. Renders nothing if it has no content. */
export function Fact({ name, mono, children }: { name: string; mono?: boolean; children: ComponentChildren }) {
  return children ? (
    <>
      <dt>{name}</dt>
      <dd class={mono ? 'mono' : undefined}>{children}</dd>
    </>
  ) : null;
}
