import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { measureEnsGas } from './ens-gas.ts'
import { type Cost, measureGas } from './gas.ts'

const page = join(import.meta.dirname, '..', '..', '..', 'docs', 'reference', 'contracts.md')
const head = '| call | gas | without the payment | maximum | ENS |\n|---|---|---|---|---|\n'
const tablePattern = /\| call \| gas \| [^\n]*\n\|[-|]+\n((?:\|[^\n]*\n)*)/

/** A call that needs more fails the test. */
const maxima: Readonly<Record<string, { max: number; of: 'gas' | 'withoutPayment' }>> = {
  registerWithContent: { max: 190_000, of: 'withoutPayment' },
  renew: { max: 60_000, of: 'gas' },
  setContent: { max: 45_000, of: 'gas' },
  transferToHolder: { max: 60_000, of: 'gas' },
  firstClaim: { max: 140_000, of: 'gas' },
  claim: { max: 120_000, of: 'gas' },
  claimEach: { max: 60_000, of: 'gas' },
}

/** Allows for zero bytes in addresses and signatures, which save 12 gas each. */
const tolerance = 150

function rowOf({ call, gas, withoutPayment }: Cost, ens: ReadonlyMap<string, number>): string {
  const figures = [gas, withoutPayment === gas ? undefined : withoutPayment, maxima[call]?.max, ens.get(call)]
  const cells = figures.map(figure => figure?.toLocaleString('en') ?? '')
  return `| ${[`\`${call}\``, ...cells].join(' | ')} |\n`
}

function documented(text: string): Map<string, number> {
  const rows = tablePattern.exec(text)?.[1]?.trim().split('\n') ?? []
  return new Map(
    rows.filter(Boolean).map(row => {
      const [, call, gas] = row.split('|').map(cell => cell.trim())
      return [call!.replaceAll('`', ''), Number(gas!.replaceAll(',', ''))]
    }),
  )
}

let measured: ReturnType<typeof measureGas> | undefined

/** Measured once, since every call is a transaction on a chain. */
function costsOfCalls(): ReturnType<typeof measureGas> {
  return (measured ??= measureGas())
}

test('the gas of each call is as docs/reference/contracts.md states', async () => {
  const costs = await costsOfCalls()
  if (process.env['UPDATE'] === '1') {
    const text = readFileSync(page, 'utf8')
    const ens = await measureEnsGas()
    writeFileSync(
      page,
      text.replace(tablePattern, () => head + costs.map(cost => rowOf(cost, ens)).join('')),
    )
  }
  const expected = documented(readFileSync(page, 'utf8'))
  assert.deepEqual(
    [...expected.keys()],
    costs.map(cost => cost.call),
    'the rows of the table',
  )
  for (const cost of costs) {
    const before = expected.get(cost.call)!
    assert.ok(cost.gas <= before + tolerance, `${cost.call} has grown from ${before} to ${cost.gas}`)
    assert.ok(
      cost.gas >= before - 1_000,
      `${cost.call} has fallen from ${before} to ${cost.gas}: run UPDATE=1`,
    )
    const maximum = maxima[cost.call]
    if (maximum) assert.ok(cost[maximum.of] <= maximum.max, `${cost.call} needs ${cost[maximum.of]}`)
  }
})

test('no call needs more gas than the same call on the contracts of ENS', async () => {
  const [costs, ens] = [await costsOfCalls(), await measureEnsGas()]
  const moreExpensive = costs
    .filter(({ call, gas }) => gas > (ens.get(call) ?? Infinity))
    .map(({ call }) => call)
  assert.deepEqual(moreExpensive, [])
})
