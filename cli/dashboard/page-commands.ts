// The commands that the page may run, and how it runs them (docs/decisions/0047-the-page-runs-commands.md).
//
// The page names a command, its arguments and its options. The command runs in this process with `--json`, on the
// network of the dashboard and with the wallet of the visitor. Whatever the table does not list is refused, so no
// visitor can name a file, a wallet or an endpoint of this machine.

import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import { type CommandRequest, commandWords, consentMethod } from '../../client/dashboard/action-events.ts'
import { requireRight } from '../../client/rights.ts'
import { type CommandCaller, runFor } from '../command-caller.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { type ActionContext, type Fields, walletOf } from './action-context.ts'
import { serversOf } from './own-servers.ts'

interface PageCommand {
  readonly arguments?: readonly Pick<RegExp, 'test'>[]
  /** Up to `repeatedMax` further arguments of this kind may follow. */
  readonly more?: RegExp
  readonly options?: readonly string[]
  /**
   * Usually edges and contracts decide what the visitor's signature allows. These commands use keys or files of this
   * machine instead: `owner` of the site, `local` for whoever has its wallet file, `operator` of an edge on it.
   */
  readonly needs?: 'owner' | 'local' | 'operator'
  /** The command writes a file with this option. The result gets its text as `fileText`, and the file is deleted. */
  readonly writes?: string
}

const site = /^[a-z0-9][a-z0-9-]{0,62}$/
/** The command must never take such an argument for a path. */
const text = /^/
const repeatedMax = 500

export const pageCommands: Readonly<Record<string, PageCommand>> = {
}

/** These run with the data folder and the settings of an edge. Until a conversion, only it can change members. */
export const serverCommands: Readonly<Record<string, PageCommand>> = {}

const word = v.pipe(v.string(), v.maxLength(65_535))
const requestSchema = v.object({
  command: v.string(),
  arguments: v.optional(v.array(word)),
  options: v.optional(v.record(v.string(), v.union([v.boolean(), word, v.array(word)]))),
  input: v.optional(v.string()),
  server: v.optional(v.string()),
})

/** Fault input/invalid for a request that the table does not allow. */
export function requireAllowed(request: CommandRequest): PageCommand {
  const { command, arguments: given = [], options = {}, server } = request
  const table = server === undefined ? pageCommands : serverCommands
  const refused = (what: string): Fault =>
    new Fault('input/invalid', what, { hint: 'Run the command in a terminal instead.' })
  if (!Object.hasOwn(table, command))
    throw refused(`The page cannot run ${JSON.stringify(command.slice(0, 40))}.`)
  const row = table[command]!
  const { arguments: kinds = [], more, options: allowed = [] } = row
  const fits = given.every((value, i) => (kinds[i] ?? more)?.test(value))
  if (!fits || given.length < kinds.length || given.length > kinds.length + repeatedMax)
    throw refused(`These are not the arguments of inxt ${command}.`)
  for (const [name, value] of Object.entries(options)) {
    const isAllowed =
      allowed.includes(name) || (typeof value === 'string' && allowed.includes(`${name}=${value}`))
    if (!isAllowed || name.includes('='))
      throw refused(`The page cannot pass --${name.slice(0, 40)} to inxt ${command}.`)
  }
  return server === undefined ? row : { ...row, needs: 'operator' }
}

/** Returns the options that no word sets: where the command runs, and who signs. Fault access/denied. */
async function fixedOptions(
  context: ActionContext,
  request: CommandRequest,
  { needs }: PageCommand,
): Promise<object> {
  const { options, visitor } = context
  if (needs === 'operator') {
    const server = (await serversOf(visitor, options)).find(({ address }) => address === request.server)
    if (server !== undefined) return server.options
    throw new Fault('access/denied', 'Only the operator of an edge on this machine can do this.', {
      hint: 'Run `sudo inxt dashboard` on the server of the edge, and sign in there.',
    })
  }
  if (needs === 'local' && !visitor.isLocal)
    throw new Fault('access/denied', `inxt ${request.command} uses a key of this machine.`, {
      hint: 'Sign in with the wallet of this computer, or run the command in a terminal.',
    })
  if (needs === 'owner' && !visitor.isLocal) {
    await using chain = await openChainFor(options)
    await requireRight(chain, visitor.address, 'manage', request.arguments![0]!)
  }
  const { network, data, rpc, addresses, knownEdges } = options
  // Code that read the wallet file directly would find none.
  const signing: AccountOptions = { wallet: devNull, openWallet: walletOf(context) }
  return { network, data, rpc, addresses, knownEdges, ...signing }
}

/** Returns what the command prints as JSON. Throws its Faults. */
export async function runCommand(context: ActionContext, fields: Fields): Promise<unknown> {
  const request = parse(requestSchema, fields, 'input/invalid', 'the request') as CommandRequest
  const row = requireAllowed(request)
  const fixed = await fixedOptions(context, request, row)
  const { page } = context
  let result: object | undefined
  const run = (options: CommandRequest['options']): Promise<unknown> => {
    const caller: CommandCaller = {
      options: fixed,
      input: request.input ?? '',
      signal: page.signal,
      onProgress: page.onProgress,
      onResult: value => void (result = value),
      onOutput: output => page.emit({ output }),
      onNote: note => page.emit({ note }),
      ask: async question => (await page.askWallet(consentMethod, [question]).catch(() => false)) === true,
    }
    return runFor(caller, commandWords({ ...request, options: { ...options, json: true } }))
  }
  if (row.writes === undefined) return run(request.options).then(() => result)
  const folder = await mkdtemp(join(tmpdir(), 'inxt-page-'))
  try {
    const file = join(folder, 'file')
    await run({ ...request.options, [row.writes]: file })
    return { ...result, file: undefined, fileText: await readFile(file, 'utf8') }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
