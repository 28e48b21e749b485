// The settings of the features, which config/all-settings.ts adds to its table.

export { settings as ipfs } from './ipfs/settings.ts'
