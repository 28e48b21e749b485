// The lines of a password secret: "user:password", or a password without a colon for any user.

import { hash, timingSafeEqual } from 'node:crypto'

const linesOf = (secret: string): string[] => secret.split(/\r?\n/).filter(line => line.trim() !== '')

/** `sent` is "user:password". */
export function isAccepted(sent: string, secret: string): boolean {
  const digest = (text: string): Buffer => hash('sha256', text.normalize('NFC'), 'buffer')
  const withUser = digest(sent)
  const alone = digest(sent.slice(sent.indexOf(':') + 1))
  return linesOf(secret).some(line => timingSafeEqual(digest(line), line.includes(':') ? withUser : alone))
}

export const hasUserNames = (secret: string): boolean => secret.includes(':')
