package com.example.webhooks;

import java.util.List;

import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * @param maxFailures so many failures of one event pause its endpoint
 * @param password of all tenants, and of the user "operator"
 */
@ConfigurationProperties("webhooks")
record Settings(int maxFailures, List<String> tenants, String password) {
}
