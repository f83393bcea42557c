/** Replaces the comments and trailing commas that .NET and editors accept in JSON with spaces. Positions stay the same. */
export function withoutComments(text: string): string {
  const blank = (token: string) => (token.startsWith('"') ? token : token.replace(/[^\r\n]/g, ' '));
  return text
    .replace(/"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g, blank)
    .replace(/"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|,(?=\s*[\]}])/g, blank);
}
