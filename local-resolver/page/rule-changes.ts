// Answers the routes that add and remove the rule for a domain, and that undo an addition.

import { randomUUID } from 'node:crypto'
import { Fault } from '../../base/fault.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { ruleChangeRoutes } from '../api/rules.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { hostIn } from '../resolver-settings.ts'
import type { DomainRule, RuleEdit } from '../rule-edits.ts'
import type { Handlers } from './call.ts'
import { requireClient } from './rules.ts'

/** Each edit keeps two copies of the configuration file. */
const editsKept = 50

/** A resolver without a configuration file need not load the parser. */
const ruleEdits = () => import('../rule-edits.ts')

export function ruleChangeHandlers(resolver: LocalResolver): Handlers<typeof ruleChangeRoutes> {
  /** Oldest first. */
  const edits: (RuleEdit & { readonly id: string })[] = []
  return {
    async setRule({ body }) {
      const { addRule, ruleText } = await ruleEdits()
      const { requireEffect } = await import('./rule-effect.ts')
      const { name, rule } = ruleIn(resolver, body)
      const id = randomUUID()
      let edit: RuleEdit | undefined
      let exceptFor: string[] = []
      await resolver.editFile(
        file => {
          edit = addRule(file, rule)
          return edit?.textAfter ?? file.text
        },
        async policy => {
          exceptFor = await requireEffect(policy, name, rule)
        },
      )
      if (edit !== undefined) edits.push({ ...edit, id })
      if (edits.length > editsKept) edits.shift()
      return { rule: ruleText(rule), client: rule.client, exceptFor, undo: edit && id }
    },
    async removeRule({ body }) {
      const { removeRule, ruleText } = await ruleEdits()
      const { rule } = ruleIn(resolver, body)
      await resolver.editFile(file => removeRule(file, rule))
      return { rule: ruleText(rule), client: rule.client }
    },
    async undoRule({ body: { undo } }) {
      const { changedSince, undoEdit } = await ruleEdits()
      const edit = edits.find(({ id }) => id === undo)
      if (edit === undefined)
        throw new Fault('input/invalid', 'This change can no longer be undone.', { hint: 'Edit the rules.' })
      const { domain, client } = edit.rule
      await resolver.editFile(file => {
        const last = edits.findLast(({ rule }) => rule.domain === domain && rule.client === client)
        if (last !== edit) throw changedSince(edit.rule)
        return undoEdit(file, edit)
      })
      if (edits.includes(edit)) edits.splice(edits.indexOf(edit), 1)
      return {}
    },
  }
}

function ruleIn(
  resolver: LocalResolver,
  body: { readonly name: string; readonly isBlocked: boolean; readonly client?: string | undefined },
): { name: Name; rule: DomainRule } {
  const name = hostIn(body.name)
  const domain = nameText(name).slice(0, -1)
  if (!/^[\w.-]+$/.test(domain))
    throw new Fault('name/invalid', `"${body.name.slice(0, 100)}" is not a host name`)
  const client = body.client ? requireClient(resolver, body.client) : undefined
  return { name, rule: { domain, isBlocked: body.isBlocked, client } }
}
