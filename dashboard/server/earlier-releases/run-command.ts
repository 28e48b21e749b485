// `POST /do/command` of release 0.3.0. All work goes through `runOperation`, which checks input and rights.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { parse } from '../../../base/schema.ts'
import type { Question } from '../../../client/operations/question.ts'
import { consentMethod } from '../../overviews/action-events.ts'
import type { ActionContext, Fields } from '../action-context.ts'
import type { Page } from '../event-stream.ts'
import { listOf, text } from '../operations/operation.ts'
import { dialogWith } from '../page-dialog.ts'
import { runOperation } from '../run-operation.ts'
import { type CommandCall, serverCommands, siteCommands } from './command-table.ts'

const arg = text(65_535)
const requestSchema = v.object({
  command: text(40),
  arguments: v.optional(v.array(arg), []),
  options: v.optional(v.record(text(40), v.union([v.boolean(), arg, listOf(arg)])), {}),
  input: v.optional(v.string(), ''),
  server: v.optional(v.string()),
})

const refused = (what: string): Fault =>
  new Fault('input/invalid', what, {
    hint: 'Use POST /do/operation, the library, or the command in a terminal.',
  })

/** Faults: input/invalid, and those of the operations. */
export async function runCommand(context: ActionContext, fields: Fields): Promise<unknown> {
  const request = parse(requestSchema, fields, 'input/invalid', 'the request')
  const { command, arguments: args, server } = request
  const table = server === undefined ? siteCommands : serverCommands
  if (!Object.hasOwn(table, command)) throw refused(`The dashboard cannot run ${JSON.stringify(command)}.`)
  const [count, allowed, adapt] = table[command]!
  const [min, max] = typeof count === 'number' ? [count, count] : count
  if (args.length < min || args.length > max) throw refused(`Wrong number of arguments for inxt ${command}.`)
  const options = Object.fromEntries(Object.entries(request.options).filter(([, value]) => value !== false))
  for (const [name, value] of Object.entries(options))
    if (name.includes('=') || !(allowed.includes(name) || allowed.includes(`${name}=${value}`)))
      throw refused(`The dashboard cannot pass --${name} to inxt ${command}.`)
  const page = asTerminal(context.page, options['yes'] === true)
  const run = (name: string, input: object) =>
    runOperation({ ...context, page }, { name, input: server === undefined ? input : { ...input, server } })
  async function confirm(text: string): Promise<void> {
    if (!(await dialogWith(page).ask({ kind: 'consent', text })))
      throw new Fault('input/declined', 'Nothing was changed.')
  }
  const { network } = context
  return adapt({ options, input: request.input, network, run: run as CommandCall['run'], confirm }, ...args)
}

/** Turns warnings, logs and questions into the lines of text that callers of this route expect. */
function asTerminal(page: Page, yes: boolean): Page {
  return {
    ...page,
    emit(event) {
      if ('lines' in event) for (const line of event.lines) page.emit({ output: JSON.stringify(line) })
      else page.emit('warning' in event ? { note: `warning: ${event.warning}` } : event)
    },
    async askWallet(method, params) {
      if (method !== consentMethod) return page.askWallet(method, params)
      const question = params[0] as Question
      const isCost = question.kind === 'cost'
      // A script for 0.3.0 agrees to every question, and knows none that exposes a protected site.
      if (!isCost && question.weakens) return false
      const notes = isCost
        ? question.expenses.map(({ what, eth, inxt }) => `${what}: about ${eth} ETH, and ${inxt || 0} INXT`)
        : question.details
      for (const note of notes ?? []) page.emit({ note })
      return yes || page.askWallet(method, [isCost ? 'Continue?' : question.text])
    },
  }
}
