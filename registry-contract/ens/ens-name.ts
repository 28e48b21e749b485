// The normal form of an ENS name (ENSIP-15), from what a person types or a browser sends.

import { domainToUnicode } from 'node:url'
import { ensNormalize } from 'ethers/hash'
import { Fault } from '../../base/fault.ts'

/** Maximum length of a host name. */
const lengthMax = 253

/** Labels may be in Punycode. Throws Fault `name/invalid`. */
export function normalizeEnsName(typed: string): string {
  const refuse = (why: string): never => {
    throw new Fault('name/invalid', `${typed.slice(0, lengthMax)} is not a valid ENS name: ${why}.`, {
      meaning: 'ENS rejects names with unusual characters, and names that look like other ones (ENSIP-15).',
      hint: 'Check the spelling.',
    })
  }
  if (typed.length > lengthMax) refuse('it is too long')
  const labels = typed.replace(/\.$/, '').split('.')
  if (labels.includes('')) refuse('it has an empty label')
  // An empty result means invalid Punycode, which ENSIP-15 rejects too.
  const text = labels.map(label => (/^xn--/i.test(label) && domainToUnicode(label)) || label).join('.')
  let name: string
  try {
    name = ensNormalize(text)
  } catch (cause) {
    const [, detail = 'it cannot be normalised'] = /\((.*?)\) \(argument/.exec((cause as Error).message) ?? []
    // The message contains characters for text direction, which terminals show as garbage.
    return refuse(detail.replace(/\p{Cf}/gu, ''))
  }
  return name.split('.').some(label => Buffer.byteLength(label) > 255) ? refuse('a label is too long') : name
}
