// `inxt powers` and `inxt treasury`: for those who govern the contracts of a network (docs/reference/contracts.md).

import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { requireReceiver } from '../../../client/wallet/send-funds.ts'
import { requireCurrentFormat } from '../../../registry-contract/deployment/contract-addresses.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { contractOf, grantsOn, powerCall, treasuryCall } from '../../../registry-contract/io/wallet/powers.ts'
import { type SendingOptions, sendConfirmed } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { requireAmount } from '../wallet/send.ts'

const dayText = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(0, 10)

/** Exits with 2 if holders may be missing. */
export async function powersShow(options: AccountOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const now = Math.max(await chain.reader.now(), Math.floor(realClock.now() / 1000))
  const grants = await grantsOn(chain.rpc, chain.addresses, now, text => {
    chain.onWarning?.(text)
    process.exitCode = 2
  })
  if (options.json) return printJson(grants)
  const terminal = createTerminal()
  terminal.line()
  terminal.table(
    ['contract', 'power', 'holder', 'from', 'to', ''],
    grants.map(({ contract, power, holder, startsAt, endsAt, isLocked }) => [
      contract,
      power,
      holder,
      dayText(startsAt),
      endsAt === 0 ? '' : dayText(endsAt),
      isLocked ? 'final' : '',
    ]),
  )
  terminal.line()
}

/** Sends a call, or prints it. Faults: `chain/*`, `wallet/*`. */
async function send(chain: OpenChain, call: Call, what: string, options: SendingOptions): Promise<void> {
  if (options.print) return printJson(call)
  const wallet = await chain.openWallet()
  const { transaction } = await sendConfirmed(wallet, what, call, options)
  if (options.json) return printJson({ transaction })
  createTerminal().line(`  transaction ${transaction}\n`)
}

/** Without `holder`, makes the holders of the power final. */
export async function powersChange(
  change: 'grant' | 'revoke' | 'lock',
  power: string,
  holder: string,
  options: SendingOptions & { contract?: string },
): Promise<void> {
  const name = contractOf(power, options.contract)
  const address = change === 'lock' ? '' : requireAddress(holder, 'an address')
  await using chain = await openChainFor(options)
  const contract = requireContract(chain, name)
  const call = powerCall(contract, change, power, address)
  await send(chain, call, `${change} ${power} of ${name} ${address}`.trim(), options)
}

export async function treasuryShow(options: AccountOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const address = requireContract(chain, 'Treasury')
  const { inxt } = await chain.balancesOf(address)
  if (options.json) return printJson({ address, balanceWei: `${inxt}` })
  createTerminal().line(`\n  ${amountText(inxt, 'down')} INXT in the treasury ${address}\n`)
}

export async function treasuryPay(recipient: string, amount: string, options: SendingOptions): Promise<void> {
  const to = requireAddress(recipient, 'an address')
  const wei = requireAmount(amount)
  await using chain = await openChainFor(options)
  const treasury = requireContract(chain, 'Treasury')
  requireReceiver(chain.addresses, to, 'inxt')
  const { inxt } = await chain.balancesOf(treasury)
  if (inxt < wei)
    throw new Fault('wallet/empty', `The treasury has ${amountText(inxt, 'down')} INXT, not ${amount}.`)
  const call = treasuryCall(treasury, chain.addresses.contracts.InxtToken.address, to, wei)
  await send(chain, call, `the treasury pays ${amount} INXT to ${to}`, options)
}

/** Fault `input/invalid`. */
function requireContract({ addresses }: OpenChain, name: ReturnType<typeof contractOf>): string {
  requireCurrentFormat(addresses, 'powers')
  const found = addresses.contracts[name]
  if (found !== undefined) return found.address
  throw new Fault('input/invalid', `This network has no ${name} with powers.`)
}
