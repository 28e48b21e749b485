// Converts a typed name to the label for the contract, or throws an error with the spelling to use instead.
//
// The contract accepts letters, digits and hyphens only; all other rules are checked here, before money is spent. A
// label that is not ASCII is converted to its A-label by UTS-46 (`node:url`). IDNA 2008 (RFC 5892) must allow its
// characters, which excludes emoji, and it must not be confusable with another label: ENSIP-15, as implemented in
// ethers, rejects mixed scripts and words that look like words of another script (UTS-39). If normalisation would
// change the spelling (capitals, ligatures, full width), the label is rejected with the normal form, so that people
// pay for exactly what they typed. A-labels must follow the same rules in their decoded form.

import { domainToASCII, domainToUnicode } from 'node:url'
import { Fault } from '../../base/fault.ts'
import { isLabel } from './label.ts'

export interface NormalizedLabel {
  /** Form used by the contract and DNS. */
  readonly label: string
  /** Display form: `bücher` for `xn--bcher-kva`. */
  readonly shown: string
}

/** 63 code points of four bytes, times ten for long input that deserves a precise error. */
const lengthMax = 2560
/** Emoji as the Unicode Standard counts them, and the two characters that make emoji of digits. */
const emoji = /\p{Extended_Pictographic}|\p{Emoji_Presentation}|[\u{fe0f}\u{20e3}]/u
/** LetterDigits of RFC 5892 section 2.1, hyphen, and the ideographic zero of its exceptions. */
const characters = /^[\p{L}\p{M}\p{Nd}\u{3007}-]+$/u

const spellingHint = 'Spell it with letters and digits of one script: a-z, 0-9 and "-" always work.'

function refuse(typed: string, what: string, hint = spellingHint): never {
  throw new Fault('name/invalid', `${JSON.stringify(typed.slice(0, 80))} ${what}.`, { hint })
}

/** Fault `name/invalid` with the broken rule and the spelling to use. */
export async function normalizeLabel(typed: string): Promise<NormalizedLabel> {
  if (typed === '' || typed.length > lengthMax)
    refuse(typed, typed === '' ? 'is empty' : 'is longer than a label may be')
  if (typed.includes('.')) {
    refuse(typed, 'has a dot, so it is not one label', 'Give the label alone: mysite, not mysite.inxt.')
  }
  if (!/^[\x20-\x7e]*$/.test(typed)) return spellUnicode(typed, typed)
  if (/^xn--/i.test(typed)) return spellUnicode(typed, unicodeOf(typed))
  if (isLabel(typed) && typed.slice(2, 4) !== '--') return { label: typed, shown: typed }
  refusePlain(typed)
}

function refusePlain(typed: string): never {
  const lower = typed.toLowerCase()
  if (lower !== typed && isLabel(lower)) refuse(typed, 'has capital letters', `Use ${lower}.`)
  if (typed.length > 63)
    refuse(typed, `has ${typed.length} characters; a label has 63 at most`, 'Shorten it.')
  if (/^[a-z0-9]{2}--/.test(typed)) {
    const hint =
      'Use another character there; only encoded international labels (xn--…) have hyphens in that position.'
    refuse(typed, 'has hyphens in the third and fourth place, which the DNS reserves (RFC 5890)', hint)
  }
  if (/^-|-$/.test(typed)) refuse(typed, 'begins or ends with a hyphen', 'Leave that hyphen out.')
  const [bad] = /[^A-Za-z0-9-]/.exec(typed) ?? ['']
  refuse(typed, `has the character ${JSON.stringify(bad)}, which labels cannot have`)
}

/** Decodes an A-label. Fault if it is not the A-label of the decoded text. */
function unicodeOf(typed: string): string {
  // With a suffix, because the last label of a host may be parsed as an IPv4 address.
  const shown = domainToUnicode(`${typed}.x`).slice(0, -2)
  if (shown === '' || /^[\x20-\x7e]*$/.test(shown)) {
    refuse(typed, 'is not the encoding of an international label', 'Type the label itself: bücher.')
  }
  return shown
}

async function spellUnicode(typed: string, text: string): Promise<NormalizedLabel> {
  const shown = text.normalize('NFC')
  const [picture] = emoji.exec(shown) ?? []
  if (picture !== undefined) refuse(typed, `has the emoji ${picture}, and domain names have none (IDNA 2008)`)
  const normal = await unmistakable(typed, shown)
  if (normal !== shown) refuse(typed, 'is not how this name is spelled', `Use ${normal}.`)
  const [bad] = [...shown].filter(one => !characters.test(one))
  if (bad !== undefined) refuse(typed, `has the character ${codeOf(bad)}, which IDNA 2008 does not allow`)
  const label = domainToASCII(`${shown}.x`).slice(0, -2)
  if (label === '') refuse(typed, 'breaks a rule of UTS-46 (direction, joiners or combining marks)')
  if (!isLabel(label)) {
    refuse(typed, `becomes ${label.length} characters (${label.slice(0, 70)}); a label has 63`, 'Shorten it.')
  }
  if (/^xn--/i.test(typed) && typed !== label) refuse(typed, 'is not the usual encoding', `Use ${label}.`)
  return { label, shown }
}

/** The normal form by ENSIP-15; Fault if the label is confusable with another one. */
async function unmistakable(typed: string, shown: string): Promise<string> {
  // Loaded on first use: its tables take 25 MB, and most names are plain.
  const { ensNormalize } = await import('ethers/hash')
  try {
    return ensNormalize(shown)
  } catch (cause) {
    const [, detail = 'not a valid label'] = /\((.*?)\) \(argument/.exec((cause as Error).message) ?? []
    // The message contains characters for text direction, which terminals show as garbage.
    const reason = detail.replace(/\p{Cf}/gu, '')
    if (!/mixture|confusable/.test(reason)) return refuse(typed, `cannot be a name: ${reason}`)
    const codes = [...shown].filter(one => one > '\x7e').map(codeOf)
    const seen = [...new Set(codes)].slice(0, 4).join(', ')
    return refuse(typed, `looks like another name (${reason}): it contains ${seen}`)
  }
}

function codeOf(character: string): string {
  return `${character} (U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')})`
}
