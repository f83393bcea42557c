import type { ComponentType } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Store, useStore } from '../data/store.js';
import { Button } from './button.js';
import { Loading } from './loading.js';
import { Notice } from './notice.js';

/** Wraps a component whose code is loaded when it is first rendered. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const loaded = new Store<{ View?: ComponentType<Props>; failed?: boolean }>({});
  return (props: Props) => {
    const { View, failed } = useStore(loaded);
    useLayoutEffect(() => {
      if (!View)
        load().then(
          (View) => loaded.set({ View }),
          () => loaded.set({ failed: true }),
        );
    }, []);
    if (View) return <View {...props} />;
    if (!failed) return <Loading what="this view" />;
    // Reload the whole page, because browsers do not retry a failed module import.
    const reload = <Button onClick={() => location.reload()}>Reload page</Button>;
    return (
      <Notice tone="bad" title="This part of the console could not be loaded" actions={reload}>
        The member did not respond, or it has been upgraded since the page was loaded. Reloading discards unpublished
        edits.
      </Notice>
    );
  };
}
