// Finds the shop of a network (TokenShop.sol), and encodes its calls.
//
// The address follows from the shop's code, the token and the treasury (CREATE2, EIP-1014). So no profile or edge has
// to name it, and no other code can be at that address (docs/design/payments.md).

import { AbiCoder, Interface } from 'ethers/abi'
import { getCreate2Address } from 'ethers/address'
import { keccak256 } from 'ethers/crypto'
import { Fault } from '../../../base/fault.ts'
import { onFirstUse } from '../../../base/memoize.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { registrarCalls, shopCalls, tokenCalls } from '../../deployment/contract-functions.ts'
import { shopCode } from '../../deployment/shop-code.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Call, Reader } from './contract-reader.ts'
import { holdsPower } from './powers.ts'

export interface Shop {
  readonly address: string
  /** Wei for one whole INXT. */
  readonly price: bigint
  /** In 1e-18 INXT. */
  readonly stock: bigint
}

type View = Pick<Reader, 'read'>

/** The deterministic deployment proxy, which has this address on every chain. Its call data is a salt and the code. */
const factory = '0x4e59b44847b379578588920ca78fbf26c0b4956c'
const salt = `0x${'00'.repeat(32)}`
const one = 10n ** 18n

const calls = onFirstUse(() => new Interface([...shopCalls, ...tokenCalls]))

function creationCode({ contracts: { InxtToken, Treasury } }: Addresses): string {
  const values = [InxtToken.address, Treasury!.address]
  return shopCode + AbiCoder.defaultAbiCoder().encode(['address', 'address'], values).slice(2)
}

/** Returns undefined for a network that cannot have a shop: a private one, or one without a treasury. */
export function shopAddress(addresses: Addresses): string | undefined {
  if (addresses.builtIn !== undefined || addresses.contracts.Treasury === undefined) return undefined
  return getCreate2Address(factory, salt, keccak256(creationCode(addresses))).toLowerCase()
}

/** Returns undefined if the shop has not been created, and 0 if it has no price. Faults: chain/*. */
export async function readShopPrice(reader: View, address: string): Promise<bigint | undefined> {
  const answer = await reader.read({ to: address, data: calls().encodeFunctionData('price') })
  return answer === '0x' ? undefined : BigInt(answer)
}

/** Returns undefined unless the network has a shop with a price. Faults: chain/*. */
export async function readShop(reader: View, addresses: Addresses): Promise<Shop | undefined> {
  const address = shopAddress(addresses)
  const price = address && (await readShopPrice(reader, address))
  if (!price) return undefined
  const token = addresses.contracts.InxtToken.address
  const [stock] = await createViewCaller(reader)(token, calls(), 'balanceOf', address)
  return { address, price, stock }
}

/** Returns the wei that `amount` INXT wei cost, rounded up as in the contract. */
export function costAt(price: bigint, amount: bigint): bigint {
  return (amount * price + one - 1n) / one
}

export function buyCall({ address, price }: Shop, amount: bigint): Call {
  return { ...shopCall(address, 'buy', amount), value: `0x${costAt(price, amount).toString(16)}` }
}

export function shopCall(to: string, name: 'buy' | 'setPrice' | 'withdraw', value: bigint | boolean): Call {
  return { to, data: calls().encodeFunctionData(name, [value]) }
}

/** Fault chain/mismatch if the chain lacks the factory, where the transaction would succeed and create nothing. */
export async function shopCreation(reader: View, addresses: Addresses): Promise<Call> {
  const call = { to: factory, data: salt + creationCode(addresses).slice(2) }
  if ((await reader.read(call)).toLowerCase() === shopAddress(addresses)) return call
  throw new Fault('chain/mismatch', `This chain lacks the deterministic deployment proxy ${factory}.`, {
    meaning: 'The shop is created through that contract, so that buyers can derive its address.',
    hint: 'Anybody can deploy it: see https://github.com/Arachnid/deterministic-deployment-proxy',
  })
}

/**
 * Any edge can serve a profile, and could name its own token or treasury in it, and so its own shop. Fault
 * chain/mismatch unless they are those of a registrar that the registry of names accepts.
 */
export async function requireOwnShop(reader: View, { contracts }: Addresses): Promise<void> {
  const registrar = contracts.NameRegistrar.address
  const view = async (name: string): Promise<string> =>
    (await createViewCaller(reader)(registrar, new Interface(registrarCalls), name))[0].toLowerCase()
  const [token, treasury, isAccepted] = await Promise.all([
    view('token'),
    view('treasury'),
    holdsPower(reader, contracts.NameRegistry.address, 'registrar', registrar),
  ])
  if (token === contracts.InxtToken.address && treasury === contracts.Treasury?.address && isAccepted) return
  throw new Fault(
    'chain/mismatch',
    'The contracts in the profile do not belong together. No INXT was bought.',
    {
      meaning: 'Its token, treasury or registrar is not the one that the registry of names uses.',
      hint: 'Get the profile from somebody whom you trust, and add it with `inxt network add`.',
    },
  )
}
