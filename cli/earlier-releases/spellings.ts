// Commands that have moved. Their earlier names are replaced before the command line is parsed, so they run the same
// code, and neither help nor completion knows them (docs/decisions/0062-one-command-for-each-subject.md).

/** Earlier spellings and current ones. The first row that fits applies. */
export const earlierSpellings: readonly (readonly [earlier: string, present: string])[] = [
  ['dns key', 'key dns'],
  ['dns', 'domain dns'],
  ['zone', 'domain zone'],
  ['origin', 'proxy'],
  ['deploy-key', 'key deploy'],
  ['purge-key', 'key purge'],
  ['pin-key', 'key pin'],
  ['deploy', 'network deploy'],
]

/** `args` follow `inxt` on a command line. */
export function respelled(args: readonly string[]): string[] {
  for (const [earlier, present] of earlierSpellings) {
    const start = earlier.split(' ')
    if (start.every((arg, index) => arg === args[index]))
      return [...present.split(' '), ...args.slice(start.length)]
  }
  return [...args]
}
