// A wallet extension for the browser of a test (EIP-6963): it has a real key, and confirms everything at once. It
// begins on another chain, and like MetaMask neither sends nor signs typed data until the right one is selected.

import type { BrowserContext } from 'playwright-core'
import type { TypedText, Wallet } from '../../registry-contract/io/wallet/wallet.ts'

interface Payload extends TypedText {
  readonly types: Record<string, { name: string; type: string }[]>
}

type Method = (wallet: Wallet, params: readonly unknown[]) => unknown

const otherChainId = 1
const switched = new WeakSet<Wallet>()
const needingChain = ['eth_signTypedData_v4', 'eth_sendTransaction']

const methods: Readonly<Record<string, Method>> = {
  eth_requestAccounts: ({ address }) => [address],
  eth_chainId: wallet => `0x${(switched.has(wallet) ? wallet.chainId : otherChainId).toString(16)}`,
  wallet_switchEthereumChain: (wallet, [wanted]) => {
    if (Number((wanted as { chainId: string }).chainId) === wallet.chainId) switched.add(wallet)
    return null
  },
  personal_sign: (wallet, [text]) => wallet.sign(Buffer.from(`${text}`.slice(2), 'hex').toString()),
  eth_signTypedData_v4: (wallet, [, payload]) => {
    const { domain, types, message } = JSON.parse(`${payload}`) as Payload
    const { EIP712Domain: _, ...own } = types
    return wallet.signTyped({ domain, types: own, message })
  },
  eth_sendTransaction: async (wallet, [given]) => {
    const { to, data, value } = given as { to: string; data: string; value?: string }
    return (await wallet.send({ to, data, ...(value !== undefined && { value }) })).transaction
  },
}

export async function answerAsWallet(
  wallet: Wallet,
  method: string,
  params: readonly unknown[],
): Promise<object> {
  const answer = methods[method]
  if (answer === undefined) return { error: { code: 4200, message: `no method ${method}` } }
  if (needingChain.includes(method) && !switched.has(wallet))
    return { error: { code: -32603, message: `the active chain is ${otherChainId}` } }
  return { result: await answer(wallet, params) }
}

/** Every page that the context opens from now on finds the wallet. */
export async function installWallet(context: BrowserContext, wallet: Wallet): Promise<void> {
  await context.exposeFunction('askTestWallet', (method: string, params: readonly unknown[]) =>
    answerAsWallet(wallet, method, params),
  )
  await context.addInitScript(`{
    const provider = {
      async request({ method, params = [] }) {
        const { result, error } = await askTestWallet(method, params)
        if (error) throw error
        return result
      },
    }
    const icon = 'data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1 1"/>'
    const info = { uuid: crypto.randomUUID(), name: 'Test wallet', icon, rdns: 'org.example.wallet' }
    const detail = Object.freeze({ info, provider })
    const announce = () => dispatchEvent(new CustomEvent('eip6963:announceProvider', { detail }))
    addEventListener('eip6963:requestProvider', announce)
    announce()
  }`)
}
