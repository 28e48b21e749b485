// Numbers and times as people read them.

export function rateText(perS: number): string {
  return perS < 10 ? perS.toFixed(1) : `${Math.round(perS)}`
}

export function msText(ms: number): string {
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
}

/** `2026-12-24`: all days and times of the page look like this, whatever the language of the browser. */
export function dayText(at: number): string {
  const day = new Date(at)
  return [day.getFullYear(), day.getMonth() + 1, day.getDate()].map(part => twoDigits(part)).join('-')
}

/** `2026-12-24 15:04`, in the browser's time zone. */
export function timeText(at: number): string {
  const time = new Date(at)
  return `${dayText(at)} ${twoDigits(time.getHours())}:${twoDigits(time.getMinutes())}`
}

/** `15:04:05`. */
export const clockText = (at: number): string => new Date(at).toTimeString().slice(0, 8)

function twoDigits(part: number): string {
  return `${part}`.padStart(2, '0')
}

/** `1 file`, `2 files`. */
export function countText(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`
}

/** Gives a clause a capital letter, unless it begins with a name or a number. */
export const sentenceText = (text: string): string =>
  text.replace(/^[a-z]+( |$)/, word => word[0]!.toUpperCase() + word.slice(1))

export const numberText = (value: number): string => Math.round(value).toLocaleString('en')

/** `12.3K`. */
export function shortNumberText(value: number): string {
  return value.toLocaleString('en', { notation: 'compact', maximumSignificantDigits: 3 })
}

/** `0x5aae…eaed`. */
export const accountText = (address: string): string => `${address.slice(0, 6)}…${address.slice(-4)}`

/** Returns the end of the CID, which also appears in the version's URL. */
export const versionText = (cid: string): string => cid.slice(-8)

/** Returns a URL without its scheme and its last slash. */
export const hostText = (url: string): string => url.replace(/^https?:\/\/|\/$/g, '')

/** `0x00ff`. */
export const hexOf = (bytes: Uint8Array): string =>
  `0x${[...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('')}`

export const suffixText = (suffix: string): string => (suffix.includes('.') ? suffix : `.${suffix}`)
