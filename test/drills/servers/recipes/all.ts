import type { Recipe } from '../recipe.js';
import { goRecipe } from './go.js';
import { javaRecipes } from './java.js';
import { nodeRecipes } from './node.js';
import { pythonRecipes } from './python.js';
import { runRecipes } from './run.js';

/** Builds the recipes whose names match, and the controls. */
export async function buildRecipes(parent: string, only: RegExp): Promise<Recipe[]> {
  const all = [
    ...(await pythonRecipes(parent)),
    goRecipe(parent),
    ...javaRecipes(parent),
    ...nodeRecipes(parent),
    ...runRecipes(),
  ];
  const selected = all.filter(({ name, isControl }) => isControl || only.test(name));
  for (const recipe of selected) await recipe.build?.();
  return selected;
}
