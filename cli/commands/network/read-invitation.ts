// Reads the invitation that a command is given: the word itself, or a file that contains it.

import { existsSync } from 'node:fs'
import { fileLimits, readTextFile } from '../../../base/io/file.ts'
import { type Invitation, parseInvitation } from '../../../registry-contract/built-in/invitation.ts'

/** Faults: input/invalid, config/unreadable. */
export async function readInvitation(typed: string): Promise<Invitation> {
  return parseInvitation(await invitationText(typed))
}

/** Fault config/unreadable. */
export async function invitationText(typed: string): Promise<string> {
  return existsSync(typed) ? readTextFile(typed, fileLimits.secret) : typed
}
