// Encrypts and decrypts the stream of an archive in the format of age (https://c2sp.org/age).

import { Fault } from '../../base/fault.ts'

type Parts = AsyncIterable<Uint8Array>

export const ageMagic = 'age-encryption.org/'

/** Any one of the recovery keys decrypts the result. */
export async function encrypted(parts: Parts, keys: readonly string[]): Promise<Parts> {
  const { Encrypter, identityToRecipient } = await import('age-encryption')
  const encrypter = new Encrypter()
  for (const key of keys) encrypter.addRecipient(await identityToRecipient(key))
  return encrypter.encrypt(ReadableStream.from(parts))
}

/** Fault input/invalid. The result throws if the stream was cut or changed. */
export async function decrypted(parts: Parts, keys: readonly string[] = []): Promise<Parts> {
  if (keys.length === 0)
    throw new Fault('input/invalid', 'the backup is encrypted', {
      hint: 'Use `inxt edge restore FILE --key KEYFILE`. For other commands, decrypt it: age -d -i KEYFILE FILE',
    })
  const decrypter = new (await import('age-encryption')).Decrypter()
  for (const key of keys) decrypter.addIdentity(key)
  return decrypter.decrypt(ReadableStream.from(parts)).catch(cause => {
    throw new Fault('input/invalid', 'this recovery key does not decrypt the backup', {
      meaning: 'The key belongs to another partnership, or the beginning of the file is damaged.',
      hint: 'Use the key of a partner that the network had at the time of the backup.',
      cause,
    })
  })
}
