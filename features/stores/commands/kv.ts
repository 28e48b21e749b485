// `inxt kv`: reads and changes the stored values of a site.

import { buffer } from 'node:stream/consumers'
import { fromUtf8, sizeText } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { timeText } from '../../../cli/commands/publish/publication-options.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson } from '../../../cli/terminal.ts'
import { dataLabel } from '../../../client/project/read-project.ts'
import { atMost } from '../../../edge/semantics/body.ts'
import { valueBytesMax } from '../api/values.ts'
import { homeText } from '../client/home-text.ts'
import { deleteValue, getValue, homeEdge, type KeyRange, listValues, putValue } from '../client/site-data.ts'

type ValueOptions = AccountOptions & { readonly json: boolean; readonly env?: string }

export async function kvList(typed: string | undefined, options: ValueOptions & KeyRange): Promise<void> {
  const { prefix, after, limit } = options
  const name = await dataLabel(typed, options)
  const { keys, next } = await listValues({
    ...(await requestFor(options)),
    site: name,
    prefix,
    after,
    limit,
  })
  if (options.json) return printJson({ name, keys, next })
  const { line, table } = createTerminal()
  if (keys.length === 0) return line(`${name} has no such keys.`)
  table(
    ['key', 'expires'],
    keys.map(({ key, expiresAt }) => [key, expiresAt === undefined ? '' : timeText(expiresAt)]),
  )
  if (next !== undefined) line(`\n  More keys follow: --after ${JSON.stringify(next)}`)
}

export async function kvHome(
  typed: string | undefined,
  options: ValueOptions & { edge?: string },
): Promise<void> {
  const name = await dataLabel(typed, options)
  const found = await homeEdge({ ...(await requestFor(options)), site: name, edge: options.edge })
  if (options.json) printJson({ name, home: found.home ?? null, leaders: found.leaders })
  else createTerminal().line(homeText(name, found))
}

export async function kvGet(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await dataLabel(typed, options)
  const value = Buffer.from(await getValue({ ...(await requestFor(options)), site: name, key }))
  if (options.json)
    return printJson({ name, key, text: fromUtf8(value) ?? null, base64: value.toString('base64') })
  // Visitors may have written the value, so a terminal gets no control characters.
  process.stdout.write(process.stdout.isTTY ? `${printableLines(value.toString())}\n` : value)
}

export async function kvPut(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await dataLabel(typed, options)
  const value = await buffer(atMost(process.stdin, valueBytesMax)).catch(error => {
    if (!isFault(error, 'bytes/too-large')) throw error
    throw new Fault('bytes/too-large', `the value is larger than ${sizeText(valueBytesMax)}`, {
      hint: 'Store it as an object instead: see `inxt bucket put --help`.',
    })
  })
  await putValue({ ...(await requestFor(options)), site: name, key, value })
  if (options.json) printJson({ name, key })
  else createTerminal().line(`${key} is stored.`)
}

export async function kvDelete(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await dataLabel(typed, options)
  await deleteValue({ ...(await requestFor(options)), site: name, key })
  if (options.json) printJson({ name, key })
  else createTerminal().line(`${name} has no key ${key} any more.`)
}
