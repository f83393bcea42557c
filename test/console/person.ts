/** What a person does with a page. */
import type { Locator, Page } from 'playwright-core';

/** Waits until this text is to be seen. */
export function sees(within: Page | Locator, text: string | RegExp): Promise<void> {
  return within.getByText(text).filter({ visible: true }).first().waitFor();
}

/** Presses the button of this name, once it can be pressed. */
export function press(within: Page | Locator, name: string | RegExp): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click();
}

export async function logIn(page: Page, user: string, password = `password of ${user}`): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
}
