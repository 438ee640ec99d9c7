package dev.sm.docs;

import java.util.List;

import dev.sm.cache.ShardedTemplate;

import org.springframework.stereotype.Component;

@Component
class Sessions {

	private final ShardedTemplate sessions;

	private final ShardedTemplate pages;

	Sessions(ShardedTemplate sessions, ShardedTemplate pages) {
		this.sessions = sessions;
		this.pages = pages; // the pool "default"
	}

	void end(String id) {
		this.sessions.delete(id);
		this.pages.multiDelete(List.of("page:" + id, "menu:" + id));
	}

}
