// The settings of the features, which config/all-settings.ts adds to its table.

export { settings as containers } from './containers/settings.ts'
export { settings as discovery } from './discovery/settings.ts'
export { settings as functions } from './functions/settings.ts'
export { settings as ipfs } from './ipfs/settings.ts'
export { settings as payments } from './payments/settings.ts'
export { settings as stores } from './stores/settings.ts'
