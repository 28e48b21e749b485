// `inxt kv`: reads and changes the stored values of a site.

import { buffer } from 'node:stream/consumers'
import { listedKeysMax, valueBytesMax } from '../../base/api/values.ts'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import type { StoredValue } from '../../client/dashboard/command-results.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { SiteValues } from '../../client/site-values.ts'
import { atMost } from '../../edge/semantics/body.ts'
import { currentCaller } from '../command-caller.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson } from '../terminal.ts'
import { timeText } from './publication-options.ts'

type ValueOptions = AccountOptions & { readonly json: boolean }

async function withValues<T>(name: string, options: ValueOptions, use: (values: SiteValues) => Promise<T>) {
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  await using channel = await PrivateEdges.open(chain)
  return await use(await SiteValues.open(chain, channel, edges, name))
}

export async function kvList(
  typed: string | undefined,
  options: ValueOptions & { readonly prefix?: string; readonly after?: string; readonly limit: number },
): Promise<void> {
  const { prefix = '', after = '', limit: countMax } = options
  if (countMax < 1 || countMax > listedKeysMax)
    throw new Fault('input/invalid', `--limit must be from 1 to ${listedKeysMax}, not ${countMax}`)
  const name = await siteLabel(typed)
  const { keys, next } = await withValues(name, options, values => values.list({ prefix, after, countMax }))
  if (options.json) return printJson({ name, keys, next })
  const { line, table } = createTerminal()
  if (keys.length === 0) return line(`${name} has no such keys.`)
  table(
    ['key', 'expires'],
    keys.map(({ key, expiresAt }) => [key, expiresAt === undefined ? '' : timeText(expiresAt)]),
  )
  if (next !== undefined) line(`\n  More keys follow: --after ${JSON.stringify(next)}`)
}

export async function kvGet(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await siteLabel(typed)
  const value = await withValues(name, options, values => values.get(key))
  if (options.json)
    return printJson({
      name,
      key,
      text: fromUtf8(value) ?? null,
      base64: value.toString('base64'),
    } satisfies StoredValue)
  // Visitors may have written the value, so a terminal gets no control characters.
  process.stdout.write(process.stdout.isTTY ? `${printableLines(value.toString())}\n` : value)
}

export async function kvPut(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await siteLabel(typed)
  const text = currentCaller()?.input
  const value = text === undefined ? await buffer(atMost(process.stdin, valueBytesMax)) : utf8(text)
  await withValues(name, options, values => values.put(key, value))
  if (options.json) printJson({ name, key })
  else createTerminal().line(`${key} is stored.`)
}

export async function kvDelete(key: string, typed: string | undefined, options: ValueOptions): Promise<void> {
  const name = await siteLabel(typed)
  await withValues(name, options, values => values.delete(key))
  if (options.json) printJson({ name, key })
  else createTerminal().line(`${name} has no key ${key} any more.`)
}
