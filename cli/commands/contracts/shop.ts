// `inxt shop`: shows, opens, refills and empties the contract that sells INXT for ETH, or buys from it.

import { Fault } from '../../../base/fault.ts'
import { amountText, priceText } from '../../../base/text/token-amount.ts'
import { changeShop } from '../../../client/contracts/change-shop.ts'
import { buyInxt } from '../../../client/wallet/buy-inxt.ts'
import { outdatedContracts } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readShop, readShopPrice, shopAddress } from '../../../registry-contract/io/wallet/token-shop.ts'
import { payerOf, type SendingOptions } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { requireAmount } from '../wallet/send.ts'

interface ShopOptions extends SendingOptions {
  readonly price?: string
  readonly add?: string
  readonly withdraw?: 'eth' | 'all'
  readonly buy?: string
}

export async function shop(options: ShopOptions): Promise<void> {
  const [price, add, amount] = [options.price, options.add, options.buy].map(text =>
    text === undefined ? undefined : requireAmount(text),
  )
  const { withdraw } = options
  await using chain = await openChainFor(options)
  const { addresses, reader } = chain
  const address = shopAddress(addresses)
  if (addresses.builtIn)
    throw new Fault('input/invalid', 'This network cannot have a shop.', {
      hint: 'A private network needs no INXT.',
    })
  if (address === undefined) throw outdatedContracts('shops')
  if (amount !== undefined) {
    const found = await readShop(reader, addresses)
    if (found === undefined)
      throw new Fault('input/invalid', 'This network has no open shop.', {
        hint: 'Ask its operator for INXT.',
      })
    await buyInxt(payerOf(options), await chain.openWallet(), addresses, { shop: found, amount })
  } else if (price ?? add ?? withdraw) await changeShop(payerOf(options), chain, { price, add, withdraw })

  const [now, { eth, inxt }] = await Promise.all([readShopPrice(reader, address), chain.balancesOf(address)])
  if (options.json)
    return printJson({ address, priceWei: now ? `${now}` : null, stockWei: `${inxt}`, proceedsWei: `${eth}` })
  const { line } = createTerminal()
  if (now === undefined)
    return line('\n  This network has no shop. To open one: inxt shop --price ETH --add INXT\n')
  line(`\n  shop      ${address}`)
  line(`  price     ${now === 0n ? 'none, so it sells nothing' : `${priceText(now)} ETH for 1 INXT`}`)
  line(`  stock     ${amountText(inxt, 'down')} INXT`)
  line(`  proceeds  ${amountText(eth, 'down')} ETH\n`)
}
