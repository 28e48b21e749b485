// Operations on the rules of a site, and the search for requests that leads to a rule.

import * as v from 'valibot'
import { exportRequests } from '../../../client/request-log/export-requests.ts'
import { readRequests } from '../../../client/request-log/read-requests.ts'
import { suggestionFor, type TopKind } from '../../../client/request-log/suggest-rule.ts'
import { liftBans, listBans } from '../../../client/rules/bans.ts'
import { secretFor, secretPrefix } from '../../../client/rules/password-rules.ts'
import { addRule, listRules, removeRule } from '../../../client/rules/site-rules.ts'
import { optionOf, typedRule } from '../../../client/rules/typed-rule.ts'
import { checkRule } from '../../../edge/rules/check-rule.ts'
import { conditionTraits, ruleLimits } from '../../../edge/rules/site-rule.ts'
import { searchLimits } from '../../../services/request-log/api.ts'
import { flag, listOf, reading, site, text, unconditional, whole } from './operation.ts'
import { replacement } from './replacement.ts'

/** The operations check the exact limits, and name them. */
const word = v.optional(text(65_535))
const words = v.optional(v.pipe(listOf(text(65_535), ruleLimits.addressesMax), v.minLength(1)))
const number = v.optional(whole(1, 1e12))

const search = {
  site,
  ...v.entriesFromList(['id', 'client', 'status', 'path', 'country', 'edge'], word),
  slowerThanMs: number,
  sinceMs: number,
  fullAddresses: flag,
}

const conditionFlags = Object.values(conditionTraits).map(one => one.flag)
const exceptionFlags = conditionFlags.map(one => `except-${one}` as const)

/** The options of `inxt rule add`, without those that name files. */
const options = v.strictObject({
  ...v.entriesFromList(conditionFlags.map(optionOf), words),
  ...v.entriesFromList(exceptionFlags.map(optionOf), words),
  ...v.entriesFromList(['skip', 'copyHeader', 'countStatus'], words),
  ...v.entriesFromList(['servicePath', 'signIn', 'note'], word),
  ...v.entriesFromList(['status', 'expires', 'copies', 'ban', 'session'], number),
  ...v.entriesFromList(['keepPath', 'form'], v.optional(v.boolean())),
})

export const ruleOperations = {
  'rule.list': reading({
    input: { site },
    run: (input, { request }) => listRules({ ...input, ...request }),
  }),
  'rule.add': replacement({
    input: { site, action: text(20), value: word, options, password: word, html: word, skipTrial: flag },
    // Only a password replaces something: that of a rule for the same requests.
    shown: v.nullable(v.object({ id: v.string() })),
    what: () => 'The rule with this password',
    async current({ site, action, value, options }, request) {
      const typed = await typedRule(action, value, options as Parameters<typeof typedRule>[2])
      if (typed.action !== 'password') return undefined
      const secret = secretFor(checkRule({ ...typed, secret: secretPrefix }))
      const { rules } = await listRules({ ...request, site })
      return rules.find(({ rule }) => rule.action === 'password' && rule.secret === secret)
    },
    question: () => 'These requests have a password already, which cannot be restored. Replace it?',
    async run({ action, value, options, html, ...input }, { request }) {
      const typed = await typedRule(action, value, options as Parameters<typeof typedRule>[2])
      const rule = { ...typed, ...(html !== undefined && { page: html }) }
      return addRule({ ...input, ...request, rule, copies: options.copies })
    },
  }),
  'rule.remove': unconditional({
    input: { site, id: text(20), skipTrial: flag },
    run: (input, { request }) => removeRule({ ...input, ...request }),
  }),
  'rule.listBans': reading({
    input: { site },
    run: (input, { request }) => listBans({ ...input, ...request }),
  }),
  'rule.liftBans': unconditional({
    input: { site, client: text(100) },
    run: (input, { request }) => liftBans({ ...input, ...request }),
  }),
  'site.exportRequests': reading({
    input: { ...search, format: v.picklist(['jsonl', 'csv']) },
    run(input, { request, signal, onLines, drained }) {
      const write = (text: string): Promise<void> => {
        onLines([{ text }])
        return drained()
      }
      return exportRequests({ ...input, ...request, signal, write })
    },
  }),
  'site.readRequests': reading({
    input: { ...search, limit: whole(1, searchLimits.linesMax) },
    async run(input, { request }) {
      const past = await readRequests({ ...input, ...request })
      const top = (kind: TopKind) =>
        past.top[kind].map(entry => ({
          ...entry,
          suggestion: entry.command ? suggestionFor(kind, entry.value) : undefined,
        }))
      return { ...past, top: { clients: top('clients'), agents: top('agents'), paths: top('paths') } }
    },
  }),
}
