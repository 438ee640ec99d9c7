package com.example.webhooks;

import java.util.UUID;

/** The message of the inbox. A receiver knows a repetition by its id. */
record Event(UUID id, String body) {
}
