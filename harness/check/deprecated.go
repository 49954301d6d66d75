package check

// Deed is the former name of Effect.
//
// Deprecated: use [Effect].
type Deed = Effect

// Deeds is the former name of Effects.
//
// Deprecated: use [Effects].
type Deeds = Effects
