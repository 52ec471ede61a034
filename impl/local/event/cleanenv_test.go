package event_test

import _ "tribune/internal/cleanenv" // the tests must not use the agent or the token of the user's shell
