// Compares the names that members choose as people read them.

import { Fault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'

/** Returns the same text for names that differ only in case, spacing, invisible characters or the form of a letter. */
export function foldName(name: string): string {
  const visible = name.normalize('NFKD').replace(/[\p{Z}\p{Cc}\p{Default_Ignorable_Code_Point}\u2800]/gu, '')
  return visible.toLowerCase().toUpperCase().normalize('NFKC')
}

/** Whether a name reads like a key or an account, or mixes alphabets whose letters look alike (UTS 39 section 5). */
export function isMisleading(name: string): boolean {
  const folded = foldName(name)
  const isMixed = /[A-Z]/.test(folded) && /[\p{Script=Cyrillic}\p{Script=Greek}]/u.test(folded)
  return isMixed || /^$|^THE(DEPLOY)?KEY|0X[\dA-F]{8}/.test(folded)
}

export function isTaken(name: string, members: readonly { readonly name: string }[]): boolean {
  const folded = foldName(name)
  return members.some(member => foldName(member.name) === folded)
}

/** Returns `name`, or else the first of `name-2`, `name-3` and so on that no member has. */
export function freeName(name: string, members: readonly { readonly name: string }[]): string {
  let free = name
  for (let number = 2; isTaken(free, members); number++) free = `${name}-${number}`
  return free
}

export const nameTaken = (name: string): Fault =>
  new Fault('access/denied', `a member already has the name "${printableText(name.slice(0, 64))}"`, {
    meaning: 'Names must differ by more than case and spacing. The invitation was not used.',
    hint: 'Choose another name, in a command with --as. If that member is your lost machine, have it removed first.',
  })
