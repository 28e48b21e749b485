// Follows the aliases of names that this machine answers by itself. They may lead to any other name, and programs that
// look up an address do not follow them.

import { rcodes, types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { foldCase, type Name, nameText } from '../../resolver/wire/name.ts'
import { safeSearchSource } from '../filter/safe-search.ts'
import { targetOf } from './read-zone-answer.ts'
import type { Recursor, Resolution } from './recursor.ts'
import { type LocalResponderOptions, localResolution } from './responder.ts'

type Local = LocalResponderOptions['local']

export const aliasesMax = 11

/** Returns `local` with the answers for the targets of its aliases. */
export function followAliases(
  local: Local,
  inspect: LocalResponderOptions['inspect'],
  recursor: Pick<Recursor, 'resolve'>,
): Local {
  const follow = async (name: Name, type: number, client: string, first: Resolution): Promise<Resolution> => {
    const steps = [first]
    for (let target = aliasIn(first, type); target !== undefined;) {
      if (steps.length > aliasesMax) {
        const reason = {
          code: reasons.invalidData,
          text: `${nameText(name)}: more than ${aliasesMax} aliases`,
        }
        return localResolution(rcodes.SERVFAIL, [], { ttlS: 0, source: first.source, reason })
      }
      const found = await local(target, type, client)
      // The filtering host of a search engine stands for a name that the client may use.
      const isExempt = steps.at(-1)!.source === safeSearchSource && found?.reason?.code === reasons.blocked
      const own = isExempt ? undefined : found
      steps.push(own ?? inspect(target, await recursor.resolve(target, type), client))
      target = own && aliasIn(steps.at(-1)!, type)
    }
    return joined(steps)
  }
  return (name, type, client) => {
    const found = local(name, type, client)
    if (found === undefined) return undefined
    if (found instanceof Promise)
      return found.then(late => (aliasIn(late, type) === undefined ? late : follow(name, type, client, late)))
    return aliasIn(found, type) === undefined ? found : follow(name, type, client, found)
  }
}

/** Returns the name, in lower case, that the answer leaves to look up. */
function aliasIn({ answers }: Resolution, type: number): Name | undefined {
  const last = answers.at(-1)
  if (last?.type !== types.CNAME || type === types.CNAME || type === types.ANY) return undefined
  const target = targetOf({ sets: [last] })
  return target && foldCase(target)
}

function joined(steps: readonly Resolution[]): Resolution {
  const last = steps.at(-1)!
  const isSecure = steps.every(({ security }) => security === 'secure')
  return {
    ...last,
    source: steps[0]!.source === safeSearchSource ? `${safeSearchSource}, ${last.source}` : last.source,
    answers: steps.flatMap(({ answers }) => answers),
    security: isSecure || last.security === 'bogus' ? last.security : 'insecure',
    ttlS: Math.min(...steps.map(({ ttlS }) => ttlS)),
    isProved: steps.every(({ isProved }) => isProved === true),
    isPersonal: steps.some(({ isPersonal }) => isPersonal === true),
  }
}
