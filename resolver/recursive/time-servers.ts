// The time servers that systems use by default. A machine with a wrong clock finds no signature valid, and needs one of
// these names to set the clock.

import { isWithin, type Name, parseName } from '../wire/name.ts'

const domains = [
  'pool.ntp.org',
  'ntp.ubuntu.com',
  'time.apple.com',
  'time.windows.com',
  'time.android.com',
  'time.cloudflare.com',
  'time.nist.gov',
  'time.aws.com',
  ...['', 1, 2, 3, 4].map(number => `time${number}.google.com`),
].map(text => parseName(text))

/** `name` is in lower case. */
export const isTimeServer = (name: Name): boolean => domains.some(domain => isWithin(name, domain))
