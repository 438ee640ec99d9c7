package dev.sm.internal.cache.json;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;

/**
 * Parts of a Spring Data page: content, total, number and size of the page or {@code
 * null}, and the order.
 */
final class PageParts {

	private PageParts() {
	}

	static Parts of() {
		return Parts.of(PageImpl.class, PageParts::take, PageParts::make);
	}

	private static List<?> take(PageImpl<?> page) {
		Pageable request = page.getPageable();
		List<Object> parts = new ArrayList<>(Arrays.asList(new ArrayList<>(page.getContent()), page.getTotalElements(),
				request.isPaged() ? request.getPageNumber() : null, request.isPaged() ? request.getPageSize() : null));
		request.getSort()
			.forEach((order) -> parts.add(List.of(order.getProperty(), order.getDirection().name(),
					order.isIgnoreCase(), order.getNullHandling().name())));
		return parts;
	}

	private static PageImpl<?> make(List<Object> parts) {
		Sort sort = Sort.by(parts.stream().skip(4).map((order) -> order((List<?>) order)).toList());
		Pageable request = (parts.get(2) != null) ? PageRequest.of((Integer) parts.get(2), (Integer) parts.get(3), sort)
				: Pageable.unpaged(sort);
		return new PageImpl<>((List<?>) parts.get(0), request, (Long) parts.get(1));
	}

	private static Sort.Order order(List<?> parts) {
		Sort.Order order = new Sort.Order(Sort.Direction.valueOf((String) parts.get(1)), (String) parts.get(0),
				Sort.NullHandling.valueOf((String) parts.get(3)));
		return ((Boolean) parts.get(2)) ? order.ignoreCase() : order;
	}

}
