// Registers a name without publishing a site.

import { isFault } from '../../base/fault.ts'
import { counted } from '../../base/text/counted.ts'
import { durationText } from '../operations/duration-text.ts'
import { createSteps } from '../operations/progress.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { buyMissingInxt } from '../wallet/buy-inxt.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { consentToExpenses } from '../wallet/cost-consent.ts'
import { type ChangedName, changeName } from './change-name.ts'
import { hashOf } from './parse-contenthash.ts'
import { requireServed } from './set-name.ts'

export interface RegisterRequest extends SiteRequest {
  /** Defaults to 1. Names of a private network never expire. */
  readonly years?: number
  /** Initial CID of the name. */
  readonly content?: string | undefined
  /** Does not check that an edge stores the content. */
  readonly force?: boolean
}

/** Registers a free name. `publish` does that by itself. Faults: name/*, wallet/*, chain/*. */
export async function registerName(request: RegisterRequest): Promise<ChangedName> {
  const { years = 1, content } = request
  const contenthash = content === undefined ? '0x' : hashOf(content, '--content')
  return await changeName(request, async ({ chain, wallet, registrar, name }) => {
    requireNotReserved(name.label)
    await registrar.requireFree(name.label)
    if (!request.force) await warnIfUnserved(chain, contenthash, request)
    const [{ rent, premium }, restMs, gas] = await Promise.all([
      registrar.price(name.label, years),
      registrar.commitmentAgeMs(),
      registrar.registrationGas(contenthash !== '0x'),
    ])
    const expenses = [
      { what: 'commit', gas: gas.commit, inxt: 0n },
      {
        what: `${durationText(restMs)} later: register for ${counted(years, 'year')}`,
        gas: gas.register,
        isGuess: true,
        inxt: rent,
      },
      ...(premium === 0n ? [] : [{ what: 'premium for a recently released name', gas: 0, inxt: premium }]),
    ]
    if (!(await buyMissingInxt(request, wallet, chain.addresses, expenses)))
      await consentToExpenses(request, wallet, expenses, await registrar.payment.balance())
    const done = `${name.label} is registered${chain.addresses.builtIn ? '' : ` for ${counted(years, 'year')}`}`
    return createSteps(request.onProgress).step(done, report => {
      const words = {
        committing: () => `committing to ${name.label}`,
        waiting: (ms: number) => `waiting ${durationText(ms)} until the commitment can be used`,
        registering: () => done,
      }
      const progress = (step: keyof typeof words, waitMs: number): void => report(words[step](waitMs))
      return registrar.register(name.label, { years, contenthash, progress })
    })
  })
}

/** For a new name a warning is enough, because its content may be published later. */
async function warnIfUnserved(
  chain: OpenChain,
  contenthash: string,
  { onWarning }: SiteRequest,
): Promise<void> {
  try {
    await requireServed(chain, contenthash)
  } catch (error) {
    if (!isFault(error)) throw error
    onWarning?.(`${error.message}, so the name will show an error page`)
  }
}
